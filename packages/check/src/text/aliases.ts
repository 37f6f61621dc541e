/**
 * Finds fields that may hold an event's value or time under another name. The format ignores them,
 * so a history could pass without its results, or in the wrong order.
 */
import type { Node } from './node.ts';

/** The field `name` may stand for the format's `field`. */
export interface Alias {
  readonly name: string;
  readonly field: 'value' | 'time';
}

/** The names are few, since `seedraft check` searches once more for each that a history has. */
const LIKE_VALUE = /^(Value|VALUE|[Vv]al|v|[Oo]ut(put)?|[Rr]esult|[Rr]et(urn|urned)?)$/;
const LIKE_TIME = /^(Time|TIME|[Tt]ime_?([Ss]tamp|[MmNnUu]s)|ts|t|[Dd]ate|at)$/;

export function aliasNamed(name: string): Alias | null {
  if (LIKE_VALUE.test(name)) return { name, field: 'value' };
  return LIKE_TIME.test(name) ? { name, field: 'time' } : null;
}

export const isAbsent = (node: Node | undefined): boolean =>
  node === undefined || (node.kind === 'literal' && node.value === null);
