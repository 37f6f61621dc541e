/**
 * Chooses the next row of one timer that runs row by row. A row that has failed stays at the front
 * of the timer's index, so the leader remembers its backoff, and looks for other rows behind it.
 *
 * All of this is in memory. A new leader, which may have corrected code, tries every row at once.
 */
import { Heap } from '../../../../../basics/src/index.ts';
import { AFTER, decodeKey, endOfKey } from '../../rows/keys.ts';
import type { RowView, Write } from '../../rows/layout.ts';
import { type Backoff, LONGEST_DELAY, nextBackoff } from './backoff.ts';

/**
 * A retry is likely to fail again, perhaps after the whole time limit. So in a backlog, this many
 * first attempts run between two retries.
 */
const FIRST_ATTEMPTS_PER_RETRY = 1000;

/** One search passes this many failed rows, so that it cannot use up the time of a job. */
const MAX_PASSED = 1000;
const STILL_SEARCHING = Symbol('still searching');

export interface DueRow {
  /** The name of the row's entry in the timer's index. */
  readonly entry: string;
  /** The row's encoded key. */
  readonly id: string;
  /** Null if the index has another key than a number, from before it had a timer. */
  readonly deadline: number | null;
}

/**
 * The date at which the timer next has work. `row` is set if that date has come, unless the
 * search for the row must go on in a further call.
 */
export interface NextRow {
  readonly at: number;
  readonly row?: DueRow;
}

interface Retry extends Backoff {
  readonly entry: string;
}

const byName = (one: string, other: string): boolean => one < other;
const byDate = (one: Retry, other: Retry): boolean => one.at < other.at;

export class DueRows {
  /** The common prefix of the names of the index's entries. */
  readonly #prefix: string;
  readonly #maxRetries: number;
  readonly #retries = new Map<string, Retry>();
  /** The same retries, and outdated ones, which are dropped when they come first. */
  #retriesByDate = new Heap(byDate);
  /** Each entry before this name has failed, or is in `#lateEntries`. */
  #searchFrom: string;
  /** The entries that were written before `#searchFrom`, after the search had passed. */
  #lateEntries = new Heap(byName);
  /** The date at which the failed rows that have no backoff of their own are retried. */
  #rewindAt = Infinity;
  #firstAttempts = 0;

  constructor(prefix: string, maxRetries: number) {
    this.#maxRetries = maxRetries;
    this.#prefix = prefix;
    this.#searchFrom = prefix;
  }

  get hasFailures(): boolean {
    return this.#retries.size > 0 || this.#rewindAt !== Infinity;
  }

  next(view: RowView, time: number): NextRow {
    const entry = this.#firstUntried(view);
    if (entry === STILL_SEARCHING) return { at: time };
    const row = entry === undefined ? undefined : this.rowAt(entry);
    const at = row === undefined ? Infinity : (row.deadline ?? -Infinity);
    const retry = this.#firstRetry(view);
    const isRetrysTurn = at > time || this.#firstAttempts >= FIRST_ATTEMPTS_PER_RETRY;
    if (retry !== undefined && retry.at <= time && isRetrysTurn)
      return { at: retry.at, row: this.rowAt(retry.entry) };
    if (at <= time) return { at, row: row! };
    if (this.#rewindAt > time) return { at: Math.min(at, retry?.at ?? at, this.#rewindAt) };

    this.rewind();
    return this.next(view, time);
  }

  /** Whether this is the name of an entry of the timer's index. */
  holds(name: string): boolean {
    return name.startsWith(this.#prefix);
  }

  rowAt(entry: string): DueRow {
    const start = this.#prefix.length;
    const key = decodeKey(entry, start);
    const deadline = typeof key === 'number' ? key : null;
    return { entry, id: entry.slice(endOfKey(entry, start)), deadline };
  }

  #firstUntried(view: RowView): string | undefined | typeof STILL_SEARCHING {
    for (const late = this.#lateEntries; late.first !== undefined; late.removeFirst())
      if (view.get(late.first) !== undefined && !this.#retries.has(late.first)) return late.first;
    for (let passed = 0; passed < MAX_PASSED; passed += 1) {
      const entry = view.seek(this.#searchFrom, this.#prefix + AFTER, false);
      if (entry === undefined || !this.#retries.has(entry)) return entry;
      this.#searchFrom = `${entry}\0`;
    }
    return STILL_SEARCHING;
  }

  #firstRetry(view: RowView): Retry | undefined {
    for (const heap = this.#retriesByDate; heap.first !== undefined; heap.removeFirst()) {
      const { entry } = heap.first;
      if (this.#retries.get(entry) !== heap.first) continue;
      if (view.get(entry) !== undefined) return heap.first;
      // The log entry that wrote the row was discarded.
      this.#retries.delete(entry);
    }
    return undefined;
  }

  /** Call this for each write of the leader. */
  noteWrite([name, value]: Write): void {
    if (!this.holds(name)) return;
    if (value === null) this.#retries.delete(name);
    else if (name < this.#searchFrom) this.#lateEntries.add(name);
  }

  /**
   * Call this when a row has run, or is held back for `hold` ms, before its writes are noted. A
   * second call changes nothing.
   */
  noteRun({ entry }: DueRow, time: number, hasFailed: boolean, hold: number): void {
    const before = this.#retries.get(entry);
    this.#firstAttempts = before === undefined ? this.#firstAttempts + 1 : 0;
    if (!hasFailed || (before !== undefined && before.at > time)) return;

    if (before !== undefined || this.#retries.size < this.#maxRetries) {
      const retry = { entry, ...nextBackoff(time, before, hold) };
      this.#retries.set(entry, retry);
      this.#retriesByDate.add(retry);
      return;
    }
    this.#rewindAt = Math.min(this.#rewindAt, time + LONGEST_DELAY);
    if (entry >= this.#searchFrom) this.#searchFrom = `${entry}\0`;
    while (this.#lateEntries.first === entry) this.#lateEntries.removeFirst();
  }

  /**
   * Searches from the start of the index again, and keeps only the backoffs. Call this when writes
   * are discarded, and after a timeout, which may have interrupted any statement of this class.
   */
  rewind(): void {
    this.#searchFrom = this.#prefix;
    this.#lateEntries = new Heap(byName);
    this.#retriesByDate = new Heap(byDate);
    for (const retry of this.#retries.values()) this.#retriesByDate.add(retry);
    this.#rewindAt = Infinity;
  }
}
