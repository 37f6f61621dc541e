/**
 * One line of `faults:` in a scenario: `{ at: 2s, partition: { into: leader }, for: 3s }`. Exactly
 * one key is the name of a fault. Its parameters are siblings of that key, nested in it, or its
 * direct value (`crash: leader`). Each line is checked by the schema of its fault, so that an error
 * concerns only that fault.
 */
import { z } from 'zod';
import type { Fault } from '../engine/fault.ts';
import { faultNamed, NAMED_FAULTS } from '../faults/index.ts';
import { MEMBER_NAME } from '../faults/target.ts';
import type { Trigger } from '../plan/plan.ts';
import { duration } from '../time/units.ts';
import { nearest } from '../values/nearest.ts';
import { keysOf } from './schema-walk.ts';

export interface FaultLine {
  /**
   * The id on which the random draws of this fault depend. If null, its position in the file is
   * used. A shrunk plan keeps its ids.
   */
  readonly id: number | null;
  readonly at: number;
  /** The value of `for`. It is 0 if the fault has no duration, or lasts until the end. */
  readonly duration: number;
  readonly fault: string;
  /** The parameters, in the plan's units. */
  readonly parameters: Readonly<Record<string, unknown>>;
  readonly trigger?: Trigger;
}

export const triggerSchema = z
  .strictObject({
    reached: z.string().optional(),
    sent: z.string().optional(),
    received: z.string().optional(),
    by: z.string().regex(MEMBER_NAME, 'expected a member: n1, n2, ...').optional(),
    skip: z.int().min(0).optional(),
    within: duration().optional(),
    heals: z.boolean().optional(),
    delay: duration().optional(),
  })
  .refine(
    ({ reached, sent, received }) => [reached, sent, received].filter(Boolean).length === 1,
    'a trigger needs exactly one of reached, sent and received',
  );

/** Fields that every line may have. */
const common = z.object({
  at: duration().default(0),
  for: duration().default(0),
  id: z.int().min(0).nullable().default(null),
  trigger: triggerSchema.optional(),
});
const COMMON_KEYS = new Set(Object.keys(common.shape));

/** The schema of a line. Its JSON Schema is the union over all faults (json-schema.ts). */
export function faultLine() {
  return z
    .record(z.string(), z.unknown())
    .transform((line, context): FaultLine => {
      const fault = namedFault(line, context);
      if (fault === null) return z.NEVER;

      const shared = common.safeParse(line);
      const { parameters, pathOf } = gather(line, fault.name, fault.subject);
      const checked = fault.schema.safeParse(parameters, { reportInput: true });
      if (shared.success && checked.success) {
        const { at, for: span, id, trigger } = shared.data;
        return {
          id,
          at,
          duration: span,
          fault: fault.name,
          parameters: checked.data,
          ...(trigger && { trigger }),
        };
      }

      for (const issue of shared.error?.issues ?? []) report(context, issue, [...issue.path]);
      for (const issue of checked.error?.issues ?? []) {
        if (issue.code !== 'unrecognized_keys') report(context, issue, pathOf(issue.path));
        else reportUnknownKeys(context, issue.keys, fault, pathOf);
      }
      return z.NEVER;
    })
    .meta({ faultLine: true });
}

type Context = z.core.$RefinementCtx;

/** Whether `key` is a parameter of the fault that is not already nested in the fault's value. */
const isParameter = (line: Record<string, unknown>, fault: string, key: string): boolean =>
  keysOf(faultNamed(fault)!.schema).includes(key) && !Object.hasOwn(Object(line[fault]), key);

function namedFault(line: Record<string, unknown>, context: Context) {
  const candidates = Object.keys(line).filter((key) => faultNamed(key) !== null);
  // A parameter may have the name of another fault, as `pause` of `backup` does.
  const named = candidates.filter(
    (key) => !candidates.some((other) => other !== key && isParameter(line, other, key)),
  );
  if (named.length === 1) return faultNamed(named[0] ?? '');
  if (named.length > 1) {
    context.addIssue({
      code: 'custom',
      message: `a line takes one fault, but this one names ${named.join(' and ')}`,
    });
    return null;
  }

  const known = NAMED_FAULTS.map((fault) => fault.name);
  const keys = Object.keys(line).filter((key) => !COMMON_KEYS.has(key));
  for (const key of keys) {
    const suggestion = nearest(key, known);
    if (suggestion === null) continue;
    context.addIssue({
      code: 'custom',
      path: [key],
      message: `there is no fault ${key}`,
      params: { suggestion },
    });
    return null;
  }

  context.addIssue({
    code: 'custom',
    path: keys.slice(0, 1),
    message: `expected a fault: ${known.join(', ')}. For a fault that your protocol declares, write "own: NAME"`,
  });
  return null;
}

/** Combines the three ways to write parameters, and remembers the position of each in the file. */
function gather(line: Record<string, unknown>, name: string, subject: string | undefined) {
  const parameters: Record<string, unknown> = {};
  const paths = new Map<string, PropertyKey[]>();
  for (const key of Object.keys(line)) {
    if (COMMON_KEYS.has(key) || key === name) continue;
    parameters[key] = line[key];
    paths.set(key, [key]);
  }

  const value = line[name];
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
    for (const [key, given] of Object.entries(value)) {
      parameters[key] = given;
      paths.set(key, [name, key]);
    }
  } else if (value !== null && value !== true && value !== undefined) {
    parameters[subject ?? name] = value;
    paths.set(subject ?? name, [name]);
  }

  const pathOf = (path: readonly PropertyKey[]): PropertyKey[] => {
    const [first, ...rest] = path;
    if (first === undefined) return [name];
    return [...(paths.get(String(first)) ?? [name]), ...rest];
  };
  return { parameters, pathOf };
}

function report(context: Context, issue: z.core.$ZodIssue, path: PropertyKey[]): void {
  context.addIssue({ ...issue, path } as Parameters<Context['addIssue']>[0]);
}

/** Reports each unknown key at its position. */
function reportUnknownKeys(
  context: Context,
  keys: readonly string[],
  fault: Fault,
  pathOf: (path: readonly PropertyKey[]) => PropertyKey[],
): void {
  const known = keysOf(fault.schema);
  for (const key of keys) {
    context.addIssue({
      code: 'custom',
      path: pathOf([key]),
      message: `${fault.name} has no parameter ${key}; it has ${known.join(', ')}`,
      params: { suggestion: nearest(key, [...known, ...COMMON_KEYS]) },
    });
  }
}
