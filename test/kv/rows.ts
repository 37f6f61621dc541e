/**
 * Drives a machine like a member with its state on disk, using the member's rows and a small
 * database.
 */
import { KvMachine, type KvResult } from '../../packages/kv/src/index.ts';
import type { Row, RowBatch, RowStore } from '../../packages/replica/src/index.ts';
import { MACHINE_ROWS } from '../../packages/replica/src/rows/row-names.ts';
import { RowReads } from '../../packages/replica/src/rows/row-reads.ts';
import { RowTable } from '../../packages/replica/src/rows/row-table.ts';

/** Answers each call at once. */
export class Database implements RowStore {
  readonly #rows = new Map<string, Row>();
  readonly reads = new RowReads(this);
  /** The number of rows that were scanned, and of those that were looked up. */
  readRows = 0;
  lookUps = 0;

  get(name: string): Uint8Array | undefined {
    this.lookUps += 1;
    return this.#rows.get(name)?.value;
  }

  content(name: string): Uint8Array | undefined {
    this.lookUps += 1;
    return this.#rows.get(name)?.content;
  }

  write(_: number, { deletes, puts }: Pick<RowBatch, 'deletes' | 'puts'>): void {
    for (const name of deletes) this.#rows.delete(name);
    for (const row of puts) this.#rows.set(row.key, row);
  }

  read(token: number, _: number, from: string, before: string, most: number): void {
    const found = this.between(from, before);
    const page = found.slice(0, Math.min(most, 10));
    this.readRows += page.length;
    this.reads.arrived(token, page, page.length === found.length);
  }

  between(from: string, before: string): Row[] {
    const rows: Row[] = [];
    for (const row of this.#rows.values()) {
      if (row.key >= from && row.key < before) rows.push(row);
    }
    return rows.sort((one, other) => (one.key < other.key ? -1 : 1));
  }

  clear(): void {}
  freeze(): number {
    return 1;
  }
  release(): void {}
}

export class MachineOnRows {
  database = new Database();
  /** Number of rows that were read for the last snapshot. */
  encodedRows = 0;
  readonly #isIsolated: boolean;
  #rows = this.#tableOf([]);
  machine: KvMachine;

  constructor(isIsolated = false) {
    this.#isIsolated = isIsolated;
    this.machine = this.#opened();
  }

  apply(command: unknown, index: number, time: number): KvResult {
    return this.#with(command, time, () =>
      this.machine.apply(command, { index, time, sessionId: 0 }),
    );
  }

  query(query: unknown, time: number): KvResult {
    return this.#with(query, time, () => this.machine.query(query, { time }));
  }

  /** Returns the number of calls that it took. */
  onTime(time: number, index: number): number {
    let calls = 0;
    for (; this.machine.nextDeadline() <= time; calls += 1) {
      this.#with(undefined, time, () => this.machine.onTime(time, index));
    }
    return calls;
  }

  /** Writes everything to the database. */
  save(): void {
    this.machine.disk.save();
    this.database.write(0, this.#rows.take());
    this.#rows.written();
  }

  reopen(): void {
    this.save();
    this.#rows = this.#tableOf(this.#rows.dropped);
    this.machine = this.#opened();
  }

  /** Opens rows that another version has written. */
  adopt(rows: readonly Row[]): void {
    this.database = new Database();
    const puts = rows.map(({ key, value }) => ({ key: MACHINE_ROWS + key, value }));
    this.database.write(0, { deletes: [], puts });
    this.#rows = this.#tableOf([]);
    this.machine = this.#opened();
  }

  /** All rows that are not dropped. */
  all(): Row[] {
    this.save();
    return this.database
      .between(MACHINE_ROWS, `${MACHINE_ROWS}\xff`)
      .filter(({ key }) => !this.#rows.dropped.some((prefix) => key.startsWith(prefix)))
      .map((row) => ({ ...row, key: row.key.slice(MACHINE_ROWS.length) }));
  }

  /** Returns the chunks of a snapshot, made from pages of the given number of rows. */
  snapshot(pageRows: number): unknown[] {
    const all = this.all();
    const { disk } = this.machine;
    const encode = disk.encoder();
    const chunks: unknown[] = [];
    this.encodedRows = 0;
    for (let at = 0; at < all.length;) {
      const page = all.slice(at, at + pageRows);
      chunks.push(...encode(page));
      this.encodedRows += page.length;
      at += page.length;
      const next = disk.encodedAfter(page.at(-1)!.key);
      while (at < all.length && all[at]!.key < next) at += 1;
    }
    return chunks;
  }

  restore(chunks: Iterable<unknown>): void {
    this.database = new Database();
    this.#rows = this.#tableOf([]);
    this.machine = this.#opened();
    const restorer = this.machine.disk.restorer();
    for (const chunk of chunks) restorer.take(chunk);
    restorer.end();
  }

  #with<T>(operation: unknown, time: number, call: () => T): T {
    this.#rows.load(this.machine.disk.ranges(operation, time));
    const result = call();
    this.#rows.unload();
    return result;
  }

  #tableOf(dropped: readonly string[]): RowTable {
    return new RowTable(this.database, this.database.reads, 10_000, dropped);
  }

  #opened(): KvMachine {
    const machine = new KvMachine();
    machine.setKeyIsolation(this.#isIsolated);
    machine.disk.open(this.#rows);
    return machine;
  }
}
