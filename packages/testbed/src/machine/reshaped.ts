/**
 * Finds out why a schema rejects the input of a saved regression test. If a fix has excluded the
 * value, the call can be skipped. If the schema's shape has changed, the call must be updated, or
 * the test would pass without testing anything.
 */

import { isRecord } from '../../../../sim/src/index.ts';
import { parseInput, type Schema, type Spec } from '../../../machine/src/index.ts';
import { candidatesOf } from './callers.ts';
import { callerFromJson } from './view.ts';

/**
 * Matches zod's and valibot's messages for a value of the wrong type. It leaves out null, NaN and
 * Infinity, since a schema that newly rejects those may be a bug fix and not a change of shape.
 */
const OTHER_TYPE =
  /expected (?:string|number|boolean|bigint|object|array|date)\b.* received (?!null|NaN|-?Infinity)/i;
const UNKNOWN_KEY = /^Unrecognized key|^Invalid key|must be removed$/;

interface Issue {
  readonly message: string;
  readonly path?: readonly unknown[];
  /** zod lists the issues of each branch of a union here. */
  readonly errors?: readonly (readonly Issue[])[];
}

function hasOtherShape(issues: readonly Issue[], input: unknown): boolean {
  return issues.some(({ message, path = [], errors = [] }) => {
    const value = path.reduce((outer, step) => Object(outer)[Object(step).key ?? step], input);
    if (value === undefined || OTHER_TYPE.test(message) || UNKNOWN_KEY.test(message)) return true;
    return errors.length > 0 && errors.every((branch) => hasOtherShape(branch, value));
  });
}

/**
 * Whether the schema rejects the input for its shape: a missing or unknown field, or a wrong type.
 */
export function isReshaped(schema: Schema, input: unknown): boolean {
  try {
    const { issues = [] } = schema['~standard'].validate(input) as { issues?: readonly Issue[] };
    return hasOtherShape(issues, input);
  } catch {
    return false;
  }
}

/**
 * Returns the path of a field that the schema strips, as it does after a rename. A transform may
 * drop a field too, so a field counts only if the schema accepts any value in it.
 */
export function strippedField(schema: Schema, input: unknown, parsed: unknown): string | null {
  function search(given: unknown, kept: unknown, whole: (part: unknown) => unknown): string | null {
    const isList = Array.isArray(given) && Array.isArray(kept);
    if (!isList && !(isRecord(given) && isRecord(kept))) return null;
    for (const [key, value] of Object.entries(given)) {
      const replaced = (part: unknown): unknown =>
        whole(isList ? given.with(Number(key), part) : { ...given, [key]: part });
      const inner = (kept as Record<string, unknown>)[key];
      const isDropped = !isList && value !== undefined && !(key in kept);
      if (isDropped && parseInput(schema, replaced(Symbol())).ok) return key;
      const below = search(value, inner, replaced);
      if (below !== null) return `${key}.${below}`;
    }
    return null;
  }
  return search(input, parsed, (part) => part);
}

/**
 * Like `isReshaped`, for a saved caller. A caller is the schema's output, not its input, so this
 * works only for schemas that accept their own output.
 */
export function isReshapedCaller(spec: Spec, caller: unknown): boolean {
  const schema = spec.caller?.schema;
  if (schema === undefined || caller === undefined || !isReshaped(schema, caller)) return false;
  return candidatesOf(spec).every(({ json }) => parseInput(schema, callerFromJson(json)).ok);
}
