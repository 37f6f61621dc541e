/** Compares the values of users, part by part, and names each part by its path. */
import { isDate, isMap, isSet, prototypeOf } from '../../../packages/codec/src/index.ts';
import { shown } from './show.ts';

/**
 * The way to a part of a value, as code would write it: `.seats`, `.get(3)`, `[0]`. The errors of
 * packages/machine, which imports no simulator, write the same steps.
 */
export type Path = readonly string[];

/** A part of two states. A side that lacks it has undefined. */
export interface Part {
  readonly path: Path;
  readonly values: readonly [unknown, unknown];
  readonly isChanged: boolean;
}

const MAX_PARTS = 400;

/** Compares two copies. The order of a Map or a Set counts, and that of fields does not. */
export function isSame(one: unknown, other: unknown): boolean {
  if (Object.is(one, other)) return true;
  if (typeof one !== 'object' || typeof other !== 'object' || !one || !other) return false;
  if (!isSameClass(one, other)) return false;
  // biome-ignore lint/style/noRestrictedGlobals: no clock is read.
  if (isDate(one)) return one.getTime() === (other as Date).getTime();
  if (isMap(one) || isSet(one)) return isSame([...one], [...(other as Set<0>)]);
  if (Array.isArray(one)) {
    const items = other as unknown[];
    return one.length === items.length && one.every((item, at) => isSame(item, items[at]));
  }

  const [left, right] = [one, other] as [Record<string, unknown>, Record<string, unknown>];
  const keys = Object.keys(left);
  return (
    keys.length === Object.keys(right).length && keys.every((key) => isSame(left[key], right[key]))
  );
}

/** Splits two copies into their smallest parts that differ, and the equal parts beside those. */
export function compare(one: unknown, other: unknown): Part[] {
  const parts: Part[] = [];
  const visit = (path: Path, values: Part['values']): void => {
    if (parts.length >= MAX_PARTS && path.length > 0 && isSame(...values)) return;
    const isChanged = !isSame(...values);
    const pairs = isChanged || path.length === 0 ? pairsOf(...values) : [];
    // Equal parts in another order differ only as a whole.
    const isWhole = pairs.length === 0 || (isChanged && pairs.every(([, pair]) => isSame(...pair)));
    if (isWhole) parts.push({ path, values, isChanged });
    else for (const [step, pair] of pairs) visit([...path, step], pair);
  };
  visit([], [one, other]);
  return parts;
}

/** The changed parts of `compare`. Parts that both copies share cost almost nothing. */
export function differencesOf(one: unknown, other: unknown, path: Path = []): Part[] {
  if (isSame(one, other)) return [];
  const parts = unsharedPairs(one, other).flatMap(([step, pair]) =>
    differencesOf(...pair, [...path, step]),
  );
  // Equal parts in another order differ only as a whole.
  return parts.length > 0 ? parts : [{ path, values: [one, other], isChanged: true }];
}

function unsharedPairs(one: unknown, other: unknown): Pair[] {
  if (isList(one) && isList(other)) return aligned(one, other, (a, b) => !Object.is(a, b));
  if (isSet(one) && isSet(other)) {
    const only = (a: Set<unknown>, b: Set<unknown>): unknown =>
      new Set([...a].filter((item) => !b.has(item)));
    return pairsOf(only(one, other), only(other, one));
  }
  if (!hasPlainKeys(one) || !hasPlainKeys(other)) return pairsOf(one, other);
  const only = (a: typeof one, b: typeof one): unknown =>
    new Map([...a].filter(([key, value]) => b.get(key) !== value));
  return pairsOf(only(one, other), only(other, one));
}

const hasPlainKeys = (value: unknown): value is ReadonlyMap<unknown, unknown> =>
  isMap(value) && [...value.keys()].every((key) => typeof key !== 'object');

export interface Difference {
  /** Such as `state.seats.get(3)`. */
  readonly path: string;
  readonly expected: string;
  readonly actual: string;
}

/**
 * The first place at which two values differ, or the values themselves if only their order does.
 * As in a digest, the order of fields counts, and so does a field that is undefined.
 */
export function firstDifferingPart(path: string, expected: unknown, actual: unknown): Difference {
  const [left, right] = [partsOf(expected), partsOf(actual)];
  if (left !== null && right !== null && isSameClass(expected, actual)) {
    for (const step of new Set([...left.keys(), ...right.keys()])) {
      const [one, other] = [left.get(step), right.get(step)];
      if (!left.has(step)) return { path: path + step, expected: 'absent', actual: shown(other) };
      if (!right.has(step)) return { path: path + step, expected: shown(one), actual: 'absent' };
      if (shown(one, Infinity) !== shown(other, Infinity))
        return firstDifferingPart(path + step, one, other);
    }
  }
  return { path, expected: shown(expected), actual: shown(actual) };
}

const isSameClass = (one: unknown, other: unknown): boolean =>
  prototypeOf(one as object) === prototypeOf(other as object);

/** Many lookups in values that do not change can share a `cache`. */
export function valueAt(
  state: unknown,
  path: Path,
  cache = new Map<unknown, ReadonlyMap<string, unknown> | null>(),
): unknown {
  return path.reduce((value, step) => {
    if (!cache.has(value)) cache.set(value, partsOf(value));
    return cache.get(value)?.get(step);
  }, state);
}

/** `root` is the name of the whole state, which may be empty. */
export function pathText(root: string, path: Path): string {
  return (root + path.join('')).replace(/^\./, '') || 'the state';
}

type Pair = readonly [step: string, values: Part['values']];

/** Pairs the parts of two values. Returns none unless both have parts. */
function pairsOf(one: unknown, other: unknown): Pair[] {
  const [left, right] = [partsOf(one), partsOf(other)];
  if (left === null || right === null) return [];
  if (isList(one) && isList(other) && one.length !== other.length) return aligned(one, other);
  const steps = new Set([...left.keys(), ...right.keys()]);
  return Array.from(steps, (step) => [step, [left.get(step), right.get(step)]]);
}

/** Pairs the equal ends of two lists, so that one removed item is one difference. */
function aligned(
  one: readonly unknown[],
  other: readonly unknown[],
  isWanted = (_one: unknown, _other: unknown): boolean => true,
): Pair[] {
  const shorter = Math.min(one.length, other.length);
  let tail = 0;
  while (tail < shorter && isSame(one.at(-1 - tail), other.at(-1 - tail))) tail += 1;

  const length = Math.max(one.length, other.length);
  const itemOf = (list: readonly unknown[], at: number): unknown => {
    if (at >= length - tail) return list.at(at - length);
    return at < list.length - tail ? list[at] : undefined;
  };
  const pairs: Pair[] = [];
  for (let at = 0; at < length; at += 1) {
    const left = itemOf(one, at);
    const right = itemOf(other, at);
    if (isWanted(left, right)) pairs.push([`[${at}]`, [left, right]]);
  }
  return pairs;
}

/** Returns the parts of a value by step, or null if it has none. */
function partsOf(value: unknown): ReadonlyMap<string, unknown> | null {
  if (typeof value !== 'object' || value === null) return null;
  if (isDate(value) || ArrayBuffer.isView(value)) return null;
  if (isList(value)) return new Map(Array.from(value, (item, at) => [`[${at}]`, item]));
  if (isSet(value)) return new Map(Array.from(value, (item) => [`.has(${shown(item)})`, true]));
  if (isMap(value)) return entriesOf(value);

  const fields = Array.isArray(value)
    ? (value as [string | number, unknown][])
    : Object.entries(value);
  return new Map(fields.map(([key, one]) => [stepOf(key), one]));
}

/** The tuple of a table names its row. Other objects, and equal tuples, are known by position. */
function entriesOf(map: ReadonlyMap<unknown, unknown>): ReadonlyMap<string, unknown> {
  const isTuple = (key: unknown): boolean =>
    Array.isArray(key) && key.every((part) => /string|number/.test(typeof part));
  const parts = new Map<string, unknown>();
  for (const [key, value] of map) {
    const isObject = typeof key === 'object' && key !== null;
    const step = `.get(${shown(key)})`;
    const isNamed = !isObject || (isTuple(key) && !parts.has(step));
    parts.set(isNamed ? step : `.values()[${parts.size}]`, value);
  }
  return parts;
}

export function stepOf(key: string | number): string {
  return /^[A-Za-z_$][\w$]*$/.test(String(key)) ? `.${key}` : `[${shown(key)}]`;
}

const entryLists = new WeakSet<readonly unknown[]>();

/**
 * Lets a copy be compared by key if it is a list of pairs with distinct keys. Only the caller can
 * know that it stands for a map: `[[50, 0], [90, 0]]` may as well be a queue.
 */
export function markEntries(value: unknown): void {
  if (!Array.isArray(value) || value.length === 0 || !value.every(isEntry)) return;
  if (new Set(value.map(([key]) => key)).size === value.length) entryLists.add(value);
}

function isList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value) && !entryLists.has(value);
}

function isEntry(value: unknown): value is readonly [string | number, unknown] {
  return Array.isArray(value) && value.length === 2 && /string|number/.test(typeof value[0]);
}
