/**
 * Committed entries that cannot be applied yet, because a snapshot is being loaded or rows are
 * being read. They stay in the log. If they take too much memory there, the core unloads them, and
 * they are read back from disk in parts.
 */
import type { Entry, Index } from '../../core/src/index.ts';
import { logUnreadable } from './contract/stopped.ts';
import type { Member } from './member.ts';

/**
 * How many entries are read at once. Their total size is limited like that of messages in flight.
 */
const MAX_ENTRIES = 4096;

export class Backlog {
  readonly #member: Member;
  /** The last committed entry. */
  #end: Index = 0;
  /** The first index of the read in progress, or 0 if there is none. */
  #asked: Index = 0;
  /** Entries that were read, and the index of the first. */
  #read: readonly Entry[] = [];
  #readFrom: Index = 0;

  constructor(member: Member) {
    this.#member = member;
  }

  /** Appends newly committed entries. */
  add(entries: readonly Entry[]): void {
    this.#end = entries[entries.length - 1]!.index;
  }

  get isEmpty(): boolean {
    return this.#member.state.index >= this.#end;
  }

  /**
   * Yields the entries to apply, each after the previous one was applied. Stops at an entry that
   * must be read from disk; iterate again after `arrived`.
   */
  *[Symbol.iterator](): Generator<Entry, undefined> {
    for (let next = this.#next(); next !== undefined; next = this.#next()) yield next;
  }

  #next(): Entry | undefined {
    if (this.isEmpty) {
      this.#read = [];
      return undefined;
    }
    const { raft, state } = this.#member;
    const index = state.index + 1;
    const entry = raft.log.entryAt(index) ?? this.#read[index - this.#readFrom];
    if (entry === undefined) this.#fetch(index);
    return entry;
  }

  /** Takes entries that were read from disk. Returns false if the backlog did not request them. */
  arrived(from: Index, entries: readonly Entry[]): boolean {
    if (from !== this.#asked) return false;
    this.#asked = 0;
    this.#read = entries;
    this.#readFrom = from;
    // A received snapshot may have replaced them meanwhile.
    const isNeeded = from === this.#member.state.index + 1;
    if (entries.length === 0 && isNeeded) throw logUnreadable(this.#member.id, from);
    return true;
  }

  #fetch(from: Index): void {
    if (this.#asked !== 0) return;
    this.#asked = from;
    const { store, config } = this.#member;
    store.readEntries(from, MAX_ENTRIES, config.maxInflightBytes);
  }
}
