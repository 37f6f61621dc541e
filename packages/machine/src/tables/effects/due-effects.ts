/**
 * The effects of one name that are due and have not started, in the leader's memory. The items are
 * the names of their entries in the index `due`.
 *
 * `load` reads that index up to the current date, and later goes on from there. Writes behind that
 * point arrive through `add` and `delete`. So each entry is read once, however long it waits.
 */
import { decodeDueEntry, dueEntriesOf } from '../built-in/effects.ts';
import type { RowView } from '../rows/layout.ts';
import type { KeptResults } from './kept-results.ts';
import { Line } from './line.ts';
import { Turns } from './turns.ts';

/** A new leader reads a long backlog in parts of this many entries, so that it stays responsive. */
const ENTRIES_PER_LOAD = 2000;

export class DueEffects {
  /** The effects whose `run` must be called. */
  readonly turns: Turns<string>;
  /** The effects whose outcome is known, and only has to be delivered to its command. */
  readonly deliveries = new Line<string>();
  readonly #name: string;
  readonly #kept: KeptResults;
  /** The entries before this name have been read. */
  #unread: string;

  constructor(name: string, concurrencyPerOwner: number, kept: KeptResults) {
    this.turns = new Turns(concurrencyPerOwner, (owner) => kept.isFullFor(name, owner));
    this.#name = name;
    this.#kept = kept;
    this.#unread = dueEntriesOf(name).from;
  }

  /** Returns the date of the first entry that is left unread, which may be due already. */
  load(rows: RowView, date: number): number {
    const { before } = dueEntriesOf(this.#name);
    for (let left = ENTRIES_PER_LOAD; ; left -= 1) {
      const entry = rows.seek(this.#unread, before, false);
      const dueAt = entry === undefined ? Infinity : decodeDueEntry(entry).dueAt;
      if (dueAt > date || left === 0) return dueAt;
      this.#unread = `${entry}\0`;
      this.add(entry!);
    }
  }

  add(entry: string): void {
    if (entry >= this.#unread) return;
    const { key, owner, isRetry, isAbandoned } = decodeDueEntry(entry);
    if (isAbandoned || this.#kept.get(key) !== undefined) this.deliveries.add(entry);
    else this.turns.add(owner, isRetry, entry);
  }

  delete(entry: string): void {
    this.deliveries.delete(entry);
    this.turns.delete(decodeDueEntry(entry).owner, entry);
  }
}
