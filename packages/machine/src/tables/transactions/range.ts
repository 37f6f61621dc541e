/** Translates a user's range of keys into a range of row names. */
import { isDate } from '../../../../codec/src/index.ts';
import {
  AFTER,
  decodeKey,
  encodeKey,
  encodePrefix,
  isKey,
  type Key,
  type KeyPart,
} from '../rows/keys.ts';

/** A key, or the first parts of a tuple, which stand for all tuples that begin with them. */
type Bound<K> = K extends readonly KeyPart[] ? Readonly<Partial<K>> : K;

/** `[...key, -Infinity]` is the first possible key after a tuple. */
type Successor<K> = K extends readonly KeyPart[] ? readonly [...K, number] : never;

/** Selects the keys that meet all of its conditions. */
export interface Range<K extends Key = Key> {
  /** Keys from this one on. */
  readonly from?: Bound<K> | Successor<K> | undefined;
  /**
   * Keys after this one, and after all tuples that begin with its parts. It throws if that would
   * skip rows between two pages.
   */
  readonly after?: Bound<K> | undefined;
  /** Keys up to and including this one. */
  readonly to?: Bound<K> | undefined;
  /** Keys before this one. */
  readonly before?: Bound<K> | undefined;
  /** Strings that begin with this string, or tuples that begin with these parts. */
  readonly prefix?: (K extends string ? string : K extends number ? never : Bound<K>) | undefined;
  /** Begins with the last key. */
  readonly reverse?: boolean | undefined;
  /** The maximum number of rows. */
  readonly limit?: number | undefined;
}

export interface Scan {
  readonly from: string;
  readonly before: string;
  readonly isReverse: boolean;
  readonly limit: number;
}

const MAX_SHOWN_PARTS = 10;
const MAX_SHOWN_LENGTH = 100;
const HOW_TO_SKIP = 'To skip them, write from with the next possible key';
const OPTIONS = ['from', 'after', 'to', 'before', 'prefix', 'reverse', 'limit'];

/** `space` is the common prefix of the row names. Throws TypeError if the range is invalid. */
export function scanOf(space: string, range: Range = {}): Scan {
  if (typeof range !== 'object' || range === null) {
    throw new TypeError('a range must be an object, such as { from: 1, limit: 10 }');
  }
  const unknown = Object.keys(range).find((option) => !OPTIONS.includes(option));
  if (unknown !== undefined) {
    throw new TypeError(`a range has no option ${unknown}; use ${OPTIONS.join(', ')}`);
  }
  const limit = range.limit ?? Infinity;
  if (!(limit >= 0)) throw new TypeError(`the limit of a range must be 0 or more, not ${limit}`);

  let [from, before] = ['', AFTER];
  const narrow = (low: string, high: string): void => {
    if (low > from) from = low;
    if (high < before) before = high;
  };
  if (range.from !== undefined) narrow(encodeKey(boundOf(range, 'from')), AFTER);
  if (range.after !== undefined) narrow(boundAfter(boundOf(range, 'after')), AFTER);
  if (range.to !== undefined) narrow('', boundAfter(boundOf(range, 'to')));
  if (range.before !== undefined) narrow('', encodeKey(boundOf(range, 'before')));
  if (range.prefix !== undefined) {
    const prefix = boundOf(range, 'prefix');
    if (typeof prefix === 'number') throw new TypeError('a prefix must be a string or a tuple');
    narrow(encodePrefix(prefix), encodePrefix(prefix) + AFTER);
  }
  return { from: space + from, before: space + before, isReverse: Boolean(range.reverse), limit };
}

interface Names {
  seek(from: string, before: string, isReverse: boolean): string | undefined;
}

/** Whether the range has the form of a further page: the first few keys after some key. */
export const isNextPage = (range: Range | undefined): range is Range & { after: Key } =>
  range?.after !== undefined && !range.reverse && (range.limit ?? Infinity) < Infinity;

/**
 * A tuple in `after` skips the longer keys that begin with it. That is meant if it is only the first
 * parts of a key, and loses rows if it is the last key of a page, whose row may be gone by now. So
 * this throws TypeError if there are such keys, and either a page is read, or the key next to them
 * is as long as the tuple.
 */
export function assertNoLongerKeys(
  space: string,
  parts: readonly KeyPart[],
  isPage: boolean,
  names: Names,
): void {
  const from = space + encodeKey([...parts, -Infinity]);
  const before = space + boundAfter(parts);
  if (names.seek(from, before, false) === undefined) return;
  const isAsLong = (name: string | undefined): boolean => {
    const key = name === undefined ? undefined : decodeKey(name, space.length);
    return typeof key === 'object' && key.length === parts.length;
  };
  if (
    isPage ||
    isAsLong(names.seek(space, from, true)) ||
    isAsLong(names.seek(before, space + AFTER, false))
  )
    throw new TypeError(
      `\`after\` of a range is ambiguous: ${describeKey(parts)} may be a whole key, and longer keys begin with it. To go on with those keys, as for the next page, write from: [...key, -Infinity]. ${HOW_TO_SKIP}, such as ['docs\\0'] for ['docs'], or among whole numbers [8] for [7]`,
    );
}

/** Throws TypeError if several rows have this index key, since a page may have ended among them. */
export function assertNotRepeated(space: string, after: Key, names: Names): void {
  const from = space + encodeKey(after);
  const first = names.seek(from, from + AFTER, false);
  if (first === undefined || names.seek(`${first}\0`, from + AFTER, false) === undefined) return;
  throw new TypeError(
    `\`after\` of a range is ambiguous: several rows have the index key ${typeof after === 'object' ? describeKey(after) : describePart(after)}, and a page may have ended among them. To read pages, add the row's key to the index key, as in (row, id) => [row.age, id], and raise \`version\`. ${HOW_TO_SKIP}, such as 'docs\\0' for 'docs', or among whole numbers 8 for 7`,
  );
}

/** Returns a bound that sorts after the key, and after all tuples that begin with its parts. */
function boundAfter(key: Key): string {
  return (typeof key === 'object' ? encodePrefix(key) : encodeKey(key)) + AFTER;
}

function boundOf(range: Range, option: keyof Range): Key {
  return assertKey(range[option], `\`${option}\` of a range`);
}

export function assertKey(key: unknown, what: string): Key {
  if (isKey(key)) return key;
  const parts: unknown[] = Array.isArray(key) ? Array.from(key.slice(0, MAX_SHOWN_PARTS)) : [key];
  const hint = parts.some((part) => isDate(part)) ? '. Use getTime() of a Date' : '';
  const kind = Array.isArray(key) ? describeKey(key) : describeType(key);
  throw new TypeError(`${what} must be a string, a number or a list of them, not ${kind}${hint}`);
}

function describeKey(key: readonly unknown[]): string {
  const parts = Array.from(key.slice(0, MAX_SHOWN_PARTS), describePart);
  return `[${parts.join(', ')}${key.length > parts.length ? ', ...' : ''}]`;
}

const describePart = (part: unknown): string =>
  typeof part === 'string' ? JSON.stringify(part.slice(0, MAX_SHOWN_LENGTH)) : describeType(part);

function describeType(value: unknown): string {
  if (value == null || typeof value === 'number') return String(value);
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`;
}
