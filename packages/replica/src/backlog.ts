/**
 * Committed entries that wait for the state: a snapshot is being read into it, or it waits for
 * rows. They stay in the log. If they take too much memory there, the core gives them up, and they
 * are read back from the disk, a part at a time.
 */
import type { Entry, Index } from 'seedraft/core';
import { logUnreadable } from './contract/stopped.ts';
import type { Member } from './member.ts';

/** Entries read at once. Their size is limited like that of messages in flight. */
const MAX_ENTRIES = 4096;

export class Backlog {
  readonly #member: Member;
  /** The last committed entry. */
  #end: Index = 0;
  /** Entries from here on are being read; 0: none are. */
  #asked: Index = 0;
  /** Entries that were read, and the index of the first. */
  #read: readonly Entry[] = [];
  #readFrom: Index = 0;

  constructor(member: Member) {
    this.#member = member;
  }

  /** These entries follow those that wait. */
  add(entries: readonly Entry[]): void {
    this.#end = entries[entries.length - 1]!.index;
  }

  get isEmpty(): boolean {
    return this.#member.state.index >= this.#end;
  }

  /**
   * The entries to apply next, each once the one before it is applied. Those that must be read
   * first follow after `arrived`.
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

  /** Takes entries that were read from the disk. False: they are for somebody else. */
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
    store.readEntries!(from, MAX_ENTRIES, config.maxInflightBytes);
  }
}
