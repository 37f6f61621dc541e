/**
 * One line of `faults:` in a scenario: `{ at: 2s, partition: { into: leader }, for: 3s }`. Exactly
 * one key is the name of a fault. Its parameters are siblings of that key, nested in it, or its
 * direct value (`crash: leader`). Each line is checked by the schema of its fault, so that an error
 * concerns only that fault.
 */
import { z } from 'zod';
import { nearest } from '../../../packages/basics/src/index.ts';
import type { Fault } from '../engine/fault.ts';
import { FAULTS, faultNamed } from '../faults/index.ts';
import { MEMBER_NAME, target } from '../faults/target.ts';
import type { Trigger } from '../plan/plan.ts';
import { formatDuration } from '../time/format-duration.ts';
import { durationOrRange, isRange, type Range, range } from '../time/range.ts';
import { duration } from '../time/units.ts';
import { fieldOf, keysOf, metaOf } from './schema-walk.ts';
import { ISOLATE, partitionOf } from './short-forms.ts';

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

/** One line of a scenario's `faults:`, before expand-faults.ts expands it into single faults. */
export interface WrittenLine extends Pick<FaultLine, 'id' | 'trigger'> {
  readonly at: Range;
  readonly duration: Range;
  readonly every?: Range | undefined;
  readonly until?: number | undefined;
  readonly times?: number | undefined;
  /** The name of a fault, or `heal` or `restart`, which end earlier faults. */
  readonly fault: string;
  /**
   * One set of parameters for each target. A parameter given as a range has its lower bound here.
   */
  readonly each: readonly FaultLine['parameters'][];
  readonly ranges: Readonly<Record<string, Range>>;
}

/** Fields that every line may have. */
const common = z.object({
  at: durationOrRange().optional(),
  for: durationOrRange().optional(),
  every: durationOrRange()
    .refine(([least]) => least > 0, 'the period must be above 0')
    .optional(),
  until: duration().optional(),
  times: z.int().min(1).optional(),
  id: z.int().min(0).nullable().default(null),
  trigger: triggerSchema.optional(),
});
export const COMMON_KEYS: readonly string[] = Object.keys(common.shape);

/** What a key of a line can name: a fault, or a step that ends earlier faults. */
export type Kind = Pick<Fault, 'name' | 'schema' | 'main' | 'summary'>;

const step = (name: string, summary: string, word: z.ZodType<string>): Kind => ({
  name,
  summary,
  main: 'target',
  schema: z.strictObject({ target: word.default('all') }),
});

export const STEPS: readonly Kind[] = [
  step(
    'heal',
    'ends earlier faults: all of them, those of one name, or those with this target',
    z.string({ error: 'expected all, the name of a fault, or its target' }).meta({ list: true }),
  ),
  step('restart', 'starts crashed members again, or briefly stops running ones', target()),
];

export const isStep = (name: string): boolean => STEPS.some((one) => one.name === name);

export const kindNamed = (key: string): Kind | null =>
  STEPS.find(({ name }) => name === key) ?? faultNamed(key === ISOLATE ? 'partition' : key);

/** The schema of a line. Its JSON Schema is the union over all faults (json-schema.ts). */
export function faultLine() {
  return z
    .record(z.string(), z.unknown())
    .transform((line, context): WrittenLine => {
      const key = keyOfFault(line, context);
      if (key === null) return z.NEVER;

      const kind = kindNamed(key)!;
      const known = context.issues.length;
      const { shared, parameters, pathOf } = gather(line, key, kind);
      const timing = readTiming(shared, kind, context, pathOf);
      const ranges = takeRanges(parameters, kind, context, pathOf);
      const each = forEachTarget(parameters, kind).map((one) => {
        const { data, error } = kind.schema.safeParse(one, { reportInput: true });
        for (const issue of error?.issues ?? []) {
          if (issue.code !== 'unrecognized_keys') report(context, issue, pathOf(issue.path));
          else reportUnknownKeys(context, issue.keys, kind, pathOf);
        }
        return data!;
      });
      if (timing === null || context.issues.length > known) return z.NEVER;
      return { ...timing, fault: kind.name, each, ranges };
    })
    .meta({ faultLine: true });
}

type PathOf = (path: readonly PropertyKey[]) => PropertyKey[];

function readTiming(
  shared: Record<string, unknown>,
  { name }: Kind,
  context: Context,
  pathOf: PathOf,
): Omit<WrittenLine, 'fault' | 'each' | 'ranges'> | null {
  const { data, error } = common.safeParse(shared);
  for (const issue of error?.issues ?? []) report(context, issue, pathOf(issue.path));
  if (data === undefined) return null;

  // A repeated fault first strikes after one period by default, since there is no leader at time 0.
  const { every, at = every ?? [0, 0], until, times, id, trigger } = data;
  const refuse = (key: string, message: string): void =>
    context.addIssue({ code: 'custom', path: [key], message });
  if (times !== undefined && !every)
    refuse('times', 'times counts repetitions, so it needs a period; add every');
  if (until !== undefined && until <= at[1])
    refuse('until', `until must be after the fault begins, at ${at[1] / 1e6} s`);
  if (until !== undefined && !every && data.for)
    refuse('until', 'until and for both give the end; remove one, or add every');
  for (const key of isStep(name) ? ['for', 'trigger', ...(every ? [] : ['until'])] : [])
    if (shared[key] !== undefined) refuse(key, `${name} takes no ${key}; remove it`);
  const duration = data.for ?? [0, 0];
  return { id, at, duration, every, until, times, ...(trigger && { trigger }) };
}

/**
 * Returns the parameters that are given as ranges, such as `1s..3s`, and replaces each of them in
 * `parameters` by its lower bound.
 */
function takeRanges(
  parameters: Record<string, unknown>,
  { schema }: Kind,
  context: Context,
  pathOf: PathOf,
): WrittenLine['ranges'] {
  const ranges: Record<string, Range> = {};
  for (const [key, value] of Object.entries(parameters)) {
    const field = keysOf(schema).includes(key) ? fieldOf(schema, key) : null;
    if (!isRange(value) || field === null || metaOf(field, 'unit') !== 'duration') continue;
    const { data = [0, 0], error } = range().safeParse(value);
    for (const issue of error?.issues ?? []) report(context, issue, pathOf([key]));
    ranges[key] = data;
    parameters[key] = formatDuration(data[0]);
  }
  return ranges;
}

/** Whether the parameter accepts a list of targets, which expands to one fault for each. */
export function takesList({ schema }: Kind, key: string): boolean {
  const field = keysOf(schema).includes(key) ? fieldOf(schema, key) : null;
  return field !== null && ['target', 'newcomer', 'list'].some((mark) => metaOf(field, mark));
}

/** Expands the first list of targets. A second list is left for the fault's schema to reject. */
function forEachTarget(parameters: Record<string, unknown>, kind: Kind): Record<string, unknown>[] {
  for (const [key, value] of Object.entries(parameters))
    if (Array.isArray(value) && value.length > 0 && takesList(kind, key))
      return value.map((one) => ({ ...parameters, [key]: one }));
  return [parameters];
}

type Context = z.core.$RefinementCtx;

/** Whether `key` is a parameter of the fault that is not already nested in the fault's value. */
const isParameter = (line: Record<string, unknown>, fault: string, key: string): boolean =>
  keysOf(kindNamed(fault)!.schema).includes(key) && !Object.hasOwn(Object(line[fault]), key);

/**
 * Returns the keys of a `faults:` line that name a fault or, if none does, its keys `heal` and
 * `restart`. A valid line gives exactly one.
 */
export function keysOfFaults(line: Record<string, unknown>): string[] {
  const keys = Object.keys(line).filter((key) => kindNamed(key) !== null);
  const candidates = keys.every(isStep) ? keys : keys.filter((key) => !isStep(key));
  // A parameter may have the name of another fault, as `pause` of `backup` does.
  return candidates.filter(
    (key) => !candidates.some((other) => other !== key && isParameter(line, other, key)),
  );
}

/** Maps names that users may know from other tools, such as `down`, to ours, such as `crash`. */
const OTHER_NAMES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    crash: ['down'],
    restart: ['start', 'reboot', 'recover'],
    heal: ['resume', 'reconnect'],
    pause: ['freeze', 'suspend'],
    partition: ['split', 'disconnect'],
    network: ['drop', 'loss', 'delay', 'latency'],
    'clock-step': ['skew', 'clock-skew'],
  }).flatMap(([name, others]) => others.map((other) => [other, name] as const)),
);

function keyOfFault(line: Record<string, unknown>, context: Context): string | null {
  const named = keysOfFaults(line);
  if (named.length === 1) return named[0]!;
  if (named.length > 1) {
    context.addIssue({
      code: 'custom',
      message: `a line takes one fault, but this one names ${named.join(' and ')}`,
    });
    return null;
  }

  const known = [...[...FAULTS, ...STEPS].map(({ name }) => name), ISOLATE];
  const keys = Object.keys(line).filter((key) => !COMMON_KEYS.includes(key));
  for (const key of keys) {
    const suggestion = OTHER_NAMES.get(key) ?? nearest(key, known);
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
function gather(line: Record<string, unknown>, name: string, kind: Kind) {
  const shared: Record<string, unknown> = {};
  const parameters: Record<string, unknown> = {};
  const paths = new Map<string, PropertyKey[]>();
  // `times` and `from` usually say how often and from when a line repeats. But some faults have
  // parameters with these names, so work out which is meant.
  const isOwnTimes = !('every' in line) && keysOf(kind.schema).includes('times');
  const isStart = !('at' in line) && typeof line.from === 'string' && /^\d/.test(line.from);
  for (const [key, value] of Object.entries(line)) {
    if (key === name) continue;
    const meant = key === 'from' && isStart ? 'at' : key;
    const isShared = COMMON_KEYS.includes(meant) && !(key === 'times' && isOwnTimes);
    (isShared ? shared : parameters)[meant] = value;
    paths.set(meant, [key]);
  }

  const value = line[name];
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
    for (const [key, given] of Object.entries(value)) {
      parameters[key] = given;
      paths.set(key, [name, key]);
    }
  } else if (value !== null && value !== true && value !== undefined) {
    const direct = name === ISOLATE ? 'target' : (kind.main ?? name);
    const meant = name === 'partition' ? partitionOf(value) : { [direct]: value };
    for (const [key, given] of Object.entries(meant)) {
      parameters[key] = given;
      paths.set(key, [name]);
    }
  }
  if (name === ISOLATE) parameters.shape ??= 'isolate';

  const pathOf: PathOf = ([first, ...rest]) => {
    const path = first === undefined ? [name] : (paths.get(String(first)) ?? [name]);
    // The short form of `partition` has no nested keys for an error to point at.
    return path.length === 1 && path[0] === 'partition' ? path : [...path, ...rest];
  };
  return { shared, parameters, pathOf };
}

function report(context: Context, issue: z.core.$ZodIssue, path: PropertyKey[]): void {
  context.addIssue({ ...issue, path } as Parameters<Context['addIssue']>[0]);
}

const OTHER_KEYS: ReadonlyMap<string, string> = new Map([
  ['duration', 'for'],
  ['heal', 'for'],
  ['after', 'at'],
  ['interval', 'every'],
  ['repeat', 'times'],
  ['count', 'times'],
  ['to', 'until'],
]);

/** Reports each unknown key at its position. */
function reportUnknownKeys(
  context: Context,
  keys: readonly string[],
  fault: Kind,
  pathOf: PathOf,
): void {
  const known = keysOf(fault.schema);
  for (const key of keys) {
    context.addIssue({
      code: 'custom',
      path: pathOf([key]),
      message: `${fault.name} has no parameter ${key}; it has ${known.join(', ')}`,
      params: { suggestion: OTHER_KEYS.get(key) ?? nearest(key, [...known, ...COMMON_KEYS]) },
    });
  }
}
