/** What all members have appended and committed in one run. */
import { copyOf } from '../../values/copy.ts';
import { shown } from '../../values/show.ts';
import type { SeenEntry } from '../../violations/conflict.ts';
import { hasValue } from '../logs-agree/committed.ts';
import type { Voters } from './voters.ts';

/** Equal values at one index share this object, so they are compared by reference. */
export interface Value {
  readonly copy: unknown;
}

/** All members' entries with the same index, term and value share this object. */
export interface Entry {
  readonly index: number;
  readonly term: number | undefined;
  readonly value: Value;
  /** The new voters as text, if the entry changes them. */
  readonly voters: string | undefined;
}

export interface Commit {
  readonly entry: Entry;
  /** The first member that committed it. */
  readonly seen: SeenEntry;
  /** That member's term if it led, and otherwise `highestTerm`. */
  readonly term: number;
  /** The highest term that any member had then. No later leader can have chosen it. */
  readonly highestTerm: number;
}

export class Ledger {
  readonly commits = new Map<number, Commit>();
  /** The highest index that any member has committed. */
  committed = -Infinity;
  /** The voters of the member that committed it. */
  voters: Voters | null = null;
  /** Whether an entry was committed and compacted before it was seen. */
  hasGaps = false;
  highestIndex = 0;
  highestTerm = -Infinity;
  lowestTerm = Infinity;
  readonly #entries = new Map<number, Entry[]>();

  /** All entries that members have had at this index, oldest first. */
  entriesAt(index: number): readonly Entry[] {
    return this.#entries.get(index) ?? [];
  }

  /** Returns the shared object for a member's entry. */
  share({ value: given, ...entry }: Omit<Entry, 'value'> & { readonly value: unknown }): Entry {
    const all = this.#entries.getOrInsertComputed(entry.index, () => []);
    const value = all.findLast((one) => hasValue(given, one.value.copy))?.value;
    const known = all.findLast((one) => one.value === value && one.term === entry.term);
    if (known !== undefined) return known;
    all.push({ ...entry, value: value ?? { copy: copyOf(given) } });
    this.highestIndex = Math.max(this.highestIndex, entry.index);
    return all.at(-1)!;
  }

  /** Up to `count` of the newest commits, oldest first. */
  newestCommits(count: number): Commit[] {
    const length = Math.min(count, this.commits.size);
    const first = this.committed - length + 1;
    return Array.from({ length }, (_, n) => this.commits.get(first + n)).filter((one) => !!one);
  }
}

export const entryText = ({ index, term }: Entry): string =>
  term === undefined ? `entry ${index}` : `entry ${index} of term ${term}`;

export const valueText = ({ value }: Entry): string => shown(value.copy, 120);
