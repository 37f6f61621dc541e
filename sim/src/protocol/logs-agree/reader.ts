/**
 * Reads the log of one member at a cost per step that does not grow with the log. After each step
 * it looks for entries that are new or replaced, which needs no comparison by value. Now and then,
 * and before the log is lost, it compares every entry, since one may have been changed in place.
 */
import { isMap, isRecord } from '../../../../packages/codec/src/index.ts';
import { UserMistake } from '../../engine/stop-reason.ts';
import { shown } from '../../values/show.ts';
import type { Committed } from './committed.ts';

type Entries =
  readonly unknown[] | ReadonlyMap<unknown, unknown> | Readonly<Record<number, unknown>>;

interface Range {
  readonly entries: Entries;
  /** For a list, the index of its first item (default 0). For a Map, lower indexes are ignored. */
  readonly first?: number;
  /** The index of the last committed entry. By default, all are committed. */
  readonly last?: number;
}

export type Log = Entries | Range | null | undefined;

/**
 * How many log entries may be examined per step of a member, on average: by reference in a list
 * (`list`) or a Map (`keyed`), and by deep comparison (`compared`).
 */
const PER_STEP = { list: 256, keyed: 32, compared: 2 } as const;
const EMPTY: Range = { entries: [] };

export class LogReader {
  readonly member: string;
  steps = 0;
  readonly #all: Committed;
  #log = EMPTY;
  #size = 0;
  /** The index of a list's first item when it was last read. */
  #first = 0;
  /** The entries as they were last read, in the order of the log, and the keys of a Map. */
  readonly #seen: unknown[] = [];
  readonly #keys: unknown[] = [];
  #lookedAt = 0;
  #comparedAt = 0;
  #hasNews = false;

  constructor(member: string, all: Committed) {
    this.member = member;
    this.#all = all;
  }

  /** Returns whether the log has a new entry. */
  afterStep(log: Log): boolean {
    this.steps += 1;
    this.#log = rangeOf(log);
    this.#hasNews = false;
    this.#read((this.steps - this.#comparedAt) * PER_STEP.compared >= this.#size);
    return this.#hasNews;
  }

  /** Checks the whole log one last time, as of the member's last step, and then forgets it. */
  close(): void {
    this.#read(true);
    this.#log = EMPTY;
    this.#size = 0;
    this.#seen.length = 0;
  }

  #read(isThorough: boolean): void {
    const { entries } = this.#log;
    if (isThorough) this.#comparedAt = this.steps;
    if (Array.isArray(entries)) this.#readList(entries, isThorough);
    else if (isThorough || (this.steps - this.#lookedAt) * PER_STEP.keyed >= this.#size)
      this.#readKeyed(isMap(entries) ? entries : numbered(entries), isThorough);
  }

  #readList(entries: readonly unknown[], isThorough: boolean): void {
    const { first = 0, last = Infinity } = this.#log;
    const seen = this.#seen;
    if (first !== this.#first) seen.splice(0, first > this.#first ? first - this.#first : Infinity);
    this.#first = first;
    const size = Math.max(0, Math.min(entries.length, last - first + 1));
    if (seen.length > size) seen.length = size;
    this.#size = size;

    for (let at = isThorough ? 0 : firstNew(entries, seen); at < size; at += 1) {
      const entry = entries[at];
      const isNew = at === seen.length || entry !== seen[at];
      if (isNew) seen[at] = entry;
      if (isNew || isThorough) this.#compare(first + at, at, entry, isNew);
    }
  }

  /** A Map can only be read from its beginning, so a large one is not read at every step. */
  #readKeyed(entries: ReadonlyMap<unknown, unknown>, isThorough: boolean): void {
    const { first = -Infinity, last = Infinity } = this.#log;
    const [seen, keys] = [this.#seen, this.#keys];
    this.#lookedAt = this.steps;
    this.#size = entries.size;
    let at = 0;
    entries.forEach((entry, key) => {
      if (typeof key === 'number' && (key < first || key > last)) return;
      const isNew = entry !== seen[at] || key !== keys[at];
      seen[at] = entry;
      keys[at] = key;
      at += 1;
      if (isNew || isThorough) this.#compare(key, key, entry, isNew);
    });
  }

  #compare(index: unknown, place: unknown, entry: unknown, isNew: boolean): void {
    if (entry === undefined) return;
    this.#hasNews ||= isNew;
    this.#all.add(this, index, place, entry);
  }
}

/** Returns the position of the first recent entry that differs from its counterpart in `seen`. */
function firstNew(entries: readonly unknown[], seen: readonly unknown[]): number {
  const { length } = seen;
  let at = Math.max(0, length - PER_STEP.list);
  while (at < length && entries[at] === seen[at]) at += 1;
  return at;
}

function numbered(entries: object): ReadonlyMap<unknown, unknown> {
  return new Map(
    Object.entries(entries).map(([key, entry]) => [`${+key}` === key ? +key : key, entry]),
  );
}

const isEntries = (value: unknown): value is Entries =>
  Array.isArray(value) || isMap(value) || isRecord(value);

function rangeOf(log: Log): Range {
  if (log === null || log === undefined) return EMPTY;
  if (Array.isArray(log)) return { entries: log };
  const isRange: boolean = isRecord(log) && 'entries' in log;
  const range = (isRange ? log : { entries: log }) as Range;
  if (isEntries(range.entries) && hasBounds(range)) return range;
  throw new UserMistake(
    `the function of logsAgree returned ${shown(log, 100)}. Return a list, a Map, or { entries, first, last } with two integers`,
  );
}

/**
 * Rejects an explicit `undefined`, which is probably a typo and would mark all entries committed.
 */
const hasBounds = (range: Range): boolean =>
  (Number.isInteger(range.first) || !('first' in range)) &&
  (Number.isInteger(range.last) || !('last' in range));
