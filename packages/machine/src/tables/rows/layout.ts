/**
 * Defines the names of all rows, in sort order. The rows from CATALOG up to END are replicated:
 * they are in the log, in snapshots and in the digest. The others are local to one member.
 *
 * The storage holds the replicated rows in leaves, each named after its lower bound. A large value
 * is stored separately, and sorts directly after its leaf. So reading the storage in order yields
 * the rows in order.
 */
import { AFTER, decodeKey, encodeKey } from './keys.ts';

/** The digest, the last change and the root of the tree. It comes first, like a snapshot's head. */
export const TOTALS = 'a';
export const FIRST_LEAF = 'b';
/** The version of the rows, and the tables with their indexes (catalog.ts). */
export const CATALOG = 'c';
/** This row holds all fields of the state other than tables, as one object. */
export const FIELDS = 'f';
const COUNT = 'n';
const ROW = 't';
const INDEX_ENTRY = 'x';
/** An empty sentinel row. It tells a scan of the disk that all replicated rows have been seen. */
export const END = 'y';
const BRANCH = 'z';

export const nameOfPage = (height: number, low: string): string =>
  height === 0 ? low : BRANCH + height + low;

/** No row's name is a prefix of another, so this name sorts before the next leaf. */
export const nameOfLargeValue = (row: string): string => row + AFTER;

/** Whether a name in the storage is that of a leaf. */
export const isLeaf = (name: string): boolean =>
  name >= FIRST_LEAF && name < END && !name.endsWith(AFTER);

/** The names of one table's rows. */
export interface TableLayout {
  /** The name of the row that holds the table's row count. */
  readonly count: string;
  /** The prefix of the table's rows. The encoded key follows it. */
  readonly rows: string;
  /** The prefix of index entries. The index name, the index key and the row's key follow it. */
  readonly entries: string;
}

export function layoutOf(table: string): TableLayout {
  const name = encodeKey(table);
  return { count: COUNT + name, rows: ROW + name, entries: INDEX_ENTRY + name };
}

/** The encoded name of the table to which a row or an index entry belongs, or ''. */
export function ownerOf(name: string): string {
  const isOwned = name[0] === ROW || name[0] === INDEX_ENTRY;
  return isOwned ? name.slice(1, name.indexOf('\0') + 1) : '';
}

/** Returns the table of a row, or null for an index entry or a row outside the tables. */
export function tableOfRow(name: string): string | null {
  return name[0] === ROW ? (decodeKey(name, 1) as string) : null;
}

/** The value of an index entry. */
export const EMPTY = new Uint8Array(0);

/** Replicated rows in the order of their names. */
export interface RowView {
  get(name: string): Uint8Array | undefined;
  /** Returns the first name in [from, before), or the last one if `isReverse` is set. */
  seek(from: string, before: string, isReverse: boolean): string | undefined;
  /** A faster form of the function `countStep`. */
  countStep?(from: string, before: string, wanted: number): Counted;
  /** A faster form of the function `listStep`. */
  listStep?(from: string, before: string, isReverse: boolean, wanted: number): readonly ListedRow[];
  /** A form of the function `listRow` whose result may be cached. */
  listRow?(name: string): ListedRow | undefined;
  /** Learns of a cursor, which may list more rows than its scan will use. */
  onCursor?(cursor: { readonly passed: NameRange }): void;
}

/** The names from the first (included) to the second (excluded). */
export type NameRange = readonly [from: string, before: string];

/** A row that a scan has found. Scans share it for as long as it is cached (row-cache.ts). */
export interface ListedRow {
  readonly name: string;
  /** It is undefined if the reader must `get` it. */
  readonly value: Uint8Array | undefined;
  /** What a reader has made of the value, for later readers; at first null. */
  decoded: unknown;
}

export const NO_ROWS: readonly ListedRow[] = [];

/**
 * Lists the first rows of a range, or the last ones backwards: at most `wanted`, and at least one
 * unless the range is empty.
 */
export function listStep(
  view: RowView,
  from: string,
  before: string,
  isReverse: boolean,
  wanted: number,
): readonly ListedRow[] {
  if (wanted > 1 && view.listStep !== undefined)
    return view.listStep(from, before, isReverse, wanted);
  const name = view.seek(from, before, isReverse);
  return name === undefined ? NO_ROWS : [{ name, value: undefined, decoded: null }];
}

/** Like `get`, for a row that scans of an index reach repeatedly. */
export function listRow(view: RowView, name: string): ListedRow | undefined {
  if (view.listRow !== undefined) return view.listRow(name);
  const value = view.get(name);
  return value && { name, value, decoded: null };
}

/** There are `count` names from the beginning of a range up to `next`, which is excluded. */
export interface Counted {
  readonly count: number;
  readonly next: string;
}

/**
 * Counts the first part of a range, so that the deadline can be checked between the parts. `next`
 * is `before` after the last part. A view may stop once it has found `wanted` names.
 */
export function countStep(view: RowView, from: string, before: string, wanted: number): Counted {
  if (view.countStep !== undefined) return view.countStep(from, before, wanted);
  const name = view.seek(from, before, false);
  return name === undefined ? { count: 0, next: before } : { count: 1, next: `${name}\0` };
}

/** A null value deletes the row. */
export type Write = readonly [name: string, value: Uint8Array | null];
