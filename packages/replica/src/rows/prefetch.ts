/**
 * Prefetches the rows of upcoming entries on another thread while the entries are written and
 * replicated, so that applying them seldom waits for the disk. Results never depend on it: a
 * replaced entry wastes a read, and a row that arrives too late is read synchronously.
 */
import type { Index, Raft } from '../../../core/src/index.ts';
import { commandsIn } from '../contract/envelope.ts';
import type { MachineOnDisk } from '../contract/rows.ts';
import type { RowTable } from './row-table.ts';

/** The maximum number of prefetched keys whose entries are not applied yet. */
const MAX_KEYS = 2048;

export class Prefetcher {
  readonly #machine: MachineOnDisk;
  readonly #rows: RowTable;
  readonly #minKeys: number;
  /** Groups of entries that were inspected and are not applied yet. */
  readonly #groups: { readonly last: Index; readonly keys: number }[] = [];
  #keys = 0;
  #applied: Index = 0;
  #isNeeded = false;

  constructor(machine: MachineOnDisk, rows: RowTable, minKeys: number) {
    this.#machine = machine;
    this.#rows = rows;
    this.#minKeys = minKeys;
  }

  advance(log: Raft['log'], applied: Index): void {
    if (this.#machine.keys === undefined) return;
    if (applied !== this.#applied) this.#moveTo(applied);
    const first = (this.#groups.at(-1)?.last ?? applied) + 1;
    const budget = MAX_KEYS - this.#keys;
    if (!this.#isNeeded || first > log.lastIndex || budget <= 0) return;

    const keys: string[] = [];
    let next = first;
    for (; keys.length < budget && next - first < budget; next += 1) {
      const entry = log.entryAt(next);
      if (entry === undefined) break;
      for (const command of commandsIn(entry)) {
        for (const key of this.#keysOf(command)) keys.push(key);
      }
    }

    if (next === first) return;
    this.#groups.push({ last: next - 1, keys: keys.length });
    this.#keys += keys.length;
    if (keys.length >= this.#minKeys) this.#rows.prefetch(keys.slice(0, MAX_KEYS));
  }

  #keysOf(command: unknown): readonly string[] {
    try {
      return this.#machine.keys!(command);
    } catch {
      // Throwing would stop only some members, and for a command that `apply` may refuse properly.
      return [];
    }
  }

  #moveTo(applied: Index): void {
    this.#applied = applied;
    // Prefetching is skipped while rows are found in memory, so that entries are not decoded twice.
    this.#isNeeded = this.#rows.takeMisses() >= this.#minKeys;
    while ((this.#groups[0]?.last ?? Infinity) <= applied) this.#keys -= this.#groups.shift()!.keys;
  }
}
