/**
 * Tries the migration to a later version on every row, and writes nothing. The switch to that
 * version cannot be undone, so it waits for this. It also finds the indexes whose entries change.
 */
import { hash64 } from 'seedraft/codec';
import type { DryRunStatus } from 'seedraft/replica';
import type { Head } from '../rows/applied-rows.ts';
import { AFTER } from '../rows/keys.ts';
import { FIELDS, type RowView } from '../rows/layout.ts';
import { recordOf } from '../transactions/catalog.ts';
import { nameOfIndex, type TableDeclaration } from '../transactions/declarations.ts';
import type { TableRows } from '../transactions/table-rows.ts';
import { BACKGROUND_TIME, capacityOf } from './draft.ts';
import type { Outcome, Task } from './executor.ts';
import type { Supervised } from './supervised.ts';

const ROWS_PER_STEP = 500;
/** With this many bits for each row, one key in 128 is a suspect without being a duplicate. */
const BITS_PER_ROW = 64;
const MAX_BITS = 2 ** 31;
const NONE: ReadonlySet<string> = new Set();

/**
 * Finds duplicates without holding all keys. The first pass notes the hashes that occur twice, and
 * a second one, if there are any, the rows that have those.
 */
class UniqueKeys {
  isSecondPass = false;
  readonly #bits: Uint8Array;
  readonly #suspects = new Set<number>();
  readonly #rows = new Map<string, string>();

  constructor(keys: number) {
    this.#bits = new Uint8Array(Math.min(BITS_PER_ROW * (keys + 1), MAX_BITS) / 8);
  }

  get needsSecondPass(): boolean {
    return !this.isSecondPass && this.#suspects.size > 0;
  }

  /** Returns another row that has had this entry. */
  add(entry: string, id: string): string | undefined {
    const bit = (hash64(entry).lo >>> 0) % (8 * this.#bits.length);
    if (!this.isSecondPass) {
      const mask = 1 << (bit & 7);
      if ((this.#bits[bit >>> 3]! & mask) !== 0) this.#suspects.add(bit);
      this.#bits[bit >>> 3]! |= mask;
      return undefined;
    }
    if (!this.#suspects.has(bit)) return undefined;
    const other = this.#rows.get(entry);
    this.#rows.set(entry, id);
    return other === id ? undefined : other;
  }
}

type CommittedRows = RowView & { readonly head: Head };

interface Position {
  readonly table: TableDeclaration;
  from: string;
  unique: UniqueKeys | null;
}

export class DryRun {
  status: DryRunStatus = 'running';
  /** The number of rows that it has tried. */
  rows = 0;
  readonly changedIndexes = new Set<string>();
  readonly #supervised: Supervised;
  readonly #applied: CommittedRows;
  readonly #tables: readonly TableDeclaration[];
  /** The tables that are not done, with the next row of each. */
  readonly #positions: Position[];
  /** Rows that were written after they were tried. */
  readonly #written = new Set([FIELDS]);
  /** The one that ran last. */
  #task: Task | null = null;

  constructor(supervised: Supervised, applied: CommittedRows) {
    this.#supervised = supervised;
    this.#applied = applied;
    const { declarations } = supervised.executor;
    const catalog = supervised.executor.catalogOf(applied);
    this.#tables = declarations.tables.filter(
      ({ name, indexes }) =>
        indexes.length > 0 ||
        declarations.migrations.has(name) ||
        recordOf(catalog, name)?.migration,
    );
    this.#positions = this.#tables.map((table) => ({
      table,
      from: table.layout.rows,
      unique: null,
    }));
  }

  get hasWork(): boolean {
    return this.status !== 'failed' && this.#positions.length + this.#written.size > 0;
  }

  noteWrite(name: string): void {
    if (this.status === 'failed') return;
    const table = this.#tableOf(name);
    const position = this.#positions.find((one) => one.table === table);
    const isAhead = position !== undefined && name >= position.from;
    if (name === FIELDS || (table !== undefined && !isAhead)) this.#written.add(name);
  }

  #tableOf(name: string): TableDeclaration | undefined {
    return this.#tables.find(({ layout }) => name.startsWith(layout.rows));
  }

  /** Tries some rows. Trying one twice does no harm, so a timeout loses nothing. */
  step(maxBytes: number): void {
    const next = (): Outcome | null => this.#tryNext(capacityOf(maxBytes, 1));
    const { now } = this.#supervised.supervisor;
    const end = now() + BACKGROUND_TIME;
    let outcome: Outcome | null = null;
    const isInTime = this.#supervised.inTime(() => {
      for (let count = 0; count < ROWS_PER_STEP && this.hasWork && !outcome?.failure; count += 1) {
        outcome = next();
        if (now() >= end) return;
      }
    });
    if (!isInTime && this.hasWork) outcome = this.#supervised.alone(() => next() ?? outcome!);

    if (outcome?.failure) {
      this.status = 'failed';
      this.#supervised.report(this.#task!, outcome, 0);
    } else if (this.#positions.length === 0 && this.status === 'running') {
      this.status = 'passed';
      this.#supervised.recovered({ kind: 'dry run', name: '' });
      this.#supervised.supervisor.onMigration?.();
    }
  }

  /** The scan comes first: under load, the written rows may never end. */
  #tryNext(maxBytes: number): Outcome | null {
    const [position] = this.#positions;
    const [written] = this.#written;
    const name = position
      ? this.#applied.seek(position.from, position.table.layout.rows + AFTER, false)
      : written;
    if (name === undefined) {
      this.#endPass(position!);
      return null;
    }

    this.#task = this.#taskFor(name, position);
    const outcome = this.#supervised.executor.run(this.#task, {
      view: this.#applied,
      maxBytes,
      changedIndexes: NONE,
    });
    if (position === undefined) this.#written.delete(name);
    else position.from = `${name}\0`;
    if (position !== undefined && position.unique?.isSecondPass !== true) this.rows += 1;
    return outcome;
  }

  #endPass(position: Position): void {
    if (position.unique?.needsSecondPass) {
      position.from = position.table.layout.rows;
      position.unique.isSecondPass = true;
    } else this.#positions.shift();
  }

  #taskFor(name: string, position: Position | undefined): Task {
    const table = this.#tableOf(name);
    const time = this.#applied.head.date;
    if (table === undefined) {
      const run: Task['run'] = (_, transaction) =>
        void transaction.encode(transaction.fields(), () => 'state');
      return { kind: 'dry run', name: '', time, mode: 'read', run };
    }
    const id = name.slice(table.layout.rows.length);
    const run: Task['run'] = (_, transaction) =>
      this.#try(table, transaction.table(table), id, position);
    return { kind: 'dry run', name: table.name, subject: id, time, mode: 'read', run };
  }

  #try(table: TableDeclaration, rows: TableRows, id: string, position: Position | undefined): void {
    const cell = rows.cellAt(id);
    if (!cell.isThere) return;
    rows.valueOf(cell);
    rows.encodeValue(cell);
    const entries = rows.entriesOf(cell);

    for (const index of table.indexes) {
      const isOwn = (entry: string): boolean => entry.startsWith(index.prefix);
      const entry = entries.find(isOwn);
      if (entry !== cell.stored!.entries.find(isOwn))
        this.changedIndexes.add(nameOfIndex(table, index));
      if (entry === undefined || !index.isUnique || position === undefined) continue;
      position.unique ??= new UniqueKeys(
        rows.size * table.indexes.filter(({ isUnique }) => isUnique).length,
      );
      const other = position.unique.add(entry, id);
      // The other row may have changed since.
      if (other !== undefined && rows.entriesOf(rows.cellAt(other)).includes(entry))
        throw rows.duplicate(entry);
    }
  }
}
