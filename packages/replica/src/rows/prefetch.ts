/**
 * Has the rows of the next entries read by another thread while these are written and replicated,
 * so that applying them seldom waits for the disk. This changes no result: an entry that is
 * replaced has cost a read, and a row that comes too late is read at once.
 */
import type { Index, Raft } from 'seedraft/core';
import { commandsIn } from '../contract/envelope.ts';
import type { MachineOnDisk } from '../contract/rows.ts';
import type { RowTable } from './row-table.ts';

/** Most keys of entries that are not applied yet. */
const MAX_KEYS = 2048;

export class Lookahead {
  readonly #machine: MachineOnDisk;
  readonly #rows: RowTable;
  readonly #fewestKeys: number;
  /** Groups of entries that were looked at and are not applied yet. */
  readonly #groups: { readonly last: Index; readonly keys: number }[] = [];
  #keys = 0;
  #applied: Index = 0;
  #isNeeded = false;

  constructor(machine: MachineOnDisk, rows: RowTable, fewestKeys: number) {
    this.#machine = machine;
    this.#rows = rows;
    this.#fewestKeys = fewestKeys;
  }

  advance(log: Raft['log'], applied: Index): void {
    if (this.#machine.keys === undefined) return;
    if (applied !== this.#applied) this.#moveTo(applied);
    const first = (this.#groups.at(-1)?.last ?? applied) + 1;
    const room = MAX_KEYS - this.#keys;
    if (!this.#isNeeded || first > log.lastIndex || room <= 0) return;
    const keys: string[] = [];
    let next = first;
    for (; keys.length < room && next - first < room; next += 1) {
      const entry = log.entryAt(next);
      if (entry === undefined) break;
      for (const command of commandsIn(entry)) {
        for (const key of this.#keysOf(command)) keys.push(key);
      }
    }
    if (next === first) return;
    this.#groups.push({ last: next - 1, keys: keys.length });
    this.#keys += keys.length;
    if (keys.length >= this.#fewestKeys) this.#rows.prefetch(keys.slice(0, MAX_KEYS));
  }

  #keysOf(command: unknown): readonly string[] {
    try {
      return this.#machine.keys!(command);
    } catch {
      // Only some members would stop here, and for a command that `apply` may refuse in good order.
      return [];
    }
  }

  #moveTo(applied: Index): void {
    this.#applied = applied;
    // While rows are found in memory, entries are not decoded twice.
    this.#isNeeded = this.#rows.takeMisses() >= this.#fewestKeys;
    while ((this.#groups[0]?.last ?? Infinity) <= applied) this.#keys -= this.#groups.shift()!.keys;
  }
}
