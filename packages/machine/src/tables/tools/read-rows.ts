/** Decodes rows for display: one table of a snapshot, or the rows that a log entry changes. */
import { SnapshotError, writerOf } from '../../snapshot.ts';
import { decodeWritten } from '../../values/cbor.ts';
import { describeThrown } from '../evaluation/answers.ts';
import type { Task } from '../evaluation/executor.ts';
import type { TableMachine } from '../machine.ts';
import { decodeKey, endOfKey, type Key } from '../rows/keys.ts';
import { CATALOG, FIELDS, layoutOf, tableOfRow } from '../rows/layout.ts';
import { Overlay } from '../rows/overlay.ts';
import { rowsInChunk } from '../rows/snapshot.ts';
import { type Catalog, decodeCatalog, recordOf } from '../transactions/catalog.ts';
import { decodeStored } from '../transactions/stored-row.ts';
import { mapInTime, type TimeLimit } from './in-time.ts';

const rowIn = (stored: Uint8Array): unknown => decodeWritten(decodeStored(stored).value);

type Found = readonly [id: string, stored: Uint8Array];

const cannotMigrate = (id: string): string =>
  `the row ${JSON.stringify(decodeKey(id))} cannot be migrated`;

/** Takes the chunks of a snapshot one by one. Both methods throw SnapshotError. */
export class TableReader {
  /** Called if the machine has a later version than the rows. */
  onPreview = (_stored: number, _shown: number): void => {};
  readonly #table: string;
  readonly #prefix: string;
  /** The machine is needed if the table is being migrated, or to preview a later version. */
  readonly #machine: TableMachine | null;
  readonly #limit: TimeLimit;
  #writer: ReturnType<typeof writerOf> = null;
  #catalog: Catalog | null = null;
  #isMigrating = false;

  constructor(table: string, machine: TableMachine | null, limit: TimeLimit) {
    this.#table = table;
    this.#prefix = layoutOf(table).rows;
    this.#machine = machine;
    this.#limit = limit;
  }

  /**
   * Returns the table's rows in this chunk, migrated to the snapshot's or the machine's version.
   */
  take(chunk: unknown): (readonly [key: Key, row: unknown])[] {
    if (this.#writer === null) {
      this.#writer = writerOf(chunk);
      if (this.#writer?.hasTables) return [];
      throw new SnapshotError('the state has no tables');
    }
    const found: Found[] = [];
    for (const [name, stored] of rowsInChunk(chunk)) {
      if (name === CATALOG) this.#begin(decodeCatalog(stored));
      if (name.startsWith(this.#prefix)) found.push([name.slice(this.#prefix.length), stored]);
    }
    if (!this.#isMigrating) return found.map(([id, stored]) => [decodeKey(id), rowIn(stored)]);
    return mapInTime(
      this.#limit,
      found,
      ([id, stored]) => [decodeKey(id), this.#migrated(id, stored)] as const,
      ([id]) => cannotMigrate(id),
    );
  }

  end(): void {
    if (this.#catalog === null) throw new SnapshotError('the state has no tables');
  }

  #begin(catalog: Catalog): void {
    const table = this.#table;
    const record = recordOf(catalog, table);
    if (record === undefined) {
      const known = catalog.tables.map(({ name }) => name).join(', ');
      if (catalog.fields.includes(table)) {
        throw new SnapshotError(
          `${table} is a field outside of the tables, and only tables can be exported: ${known}. Read it with a query`,
        );
      }
      throw new SnapshotError(`there is no table ${table}; the state has ${known}`);
    }
    this.#catalog = catalog;
    this.#isMigrating = record.version < catalog.version;

    const { version = 0, tables } = this.#machine?.executor.declarations ?? {};
    const { name: owner } = this.#writer!;
    const fits =
      version >= catalog.version &&
      (owner === null || owner === this.#machine!.spec.name) &&
      tables!.some(({ name }) => name === table);
    if (version > catalog.version) {
      if (!fits) {
        throw new SnapshotError(
          `the machine ${this.#machine!.spec.name} does not have the table ${table} of ${owner ?? 'this state'}. Give --machine FILE with a definition that has this table, or omit --machine`,
        );
      }
      this.#isMigrating = true;
      this.onPreview(catalog.version, version);
    }
    if (!this.#isMigrating || fits) return;
    throw new SnapshotError(
      `${table} is being migrated, and has rows from before version ${catalog.version}. Give --machine FILE with version ${catalog.version}${owner === null ? '' : ` of ${owner}`}, so that the export can migrate those rows, or export the table after the migration has ended`,
    );
  }

  #migrated(id: string, stored: Uint8Array): unknown {
    const { executor } = this.#machine!;
    const table = executor.declarations.tables.find(({ name }) => name === this.#table)!;
    const run: Task['run'] = (_, transaction) => {
      const rows = transaction.table(table);
      const cell = rows.cellAt(id);
      rows.valueOf(cell);
      // The round trip shows the row as a member would store it, and rejects unstorable values.
      return [decodeWritten(rows.encodeValue(cell))];
    };
    const view = new Overlay(this.#machine!.rows);
    view.put([table.layout.rows + id, stored]);
    const { returned, failure } = executor.run(
      { kind: 'migration', name: table.name, time: 0, mode: 'inspect', run },
      { view, maxBytes: Infinity, changedIndexes: new Set() },
      this.#catalog!,
    );
    if (failure === null) return (returned as unknown[])[0];
    throw new SnapshotError(`${cannotMigrate(id)}: ${describeThrown(failure.thrown)}`);
  }
}

/** All fields of the state other than tables share one row. */
export type ChangedRow =
  | { readonly table: string; readonly key: Key; readonly row: unknown }
  | { readonly table: string; readonly key: Key; readonly isDeleted: true }
  | { readonly fields: unknown };

/** Reads the change of an entry, without its index entries and its catalog. */
export function readChange(change: unknown): {
  readonly date: number;
  readonly rows: ChangedRow[];
} {
  const [date, ...writes] = change as [number, ...unknown[]];
  const rows = [...rowsInChunk(writes)].flatMap(([name, stored]): ChangedRow[] => {
    if (name === FIELDS) return [{ fields: rowIn(stored) }];
    const table = tableOfRow(name);
    if (table === null) return [];
    const key = decodeKey(name, endOfKey(name, 1));
    return [stored === null ? { table, key, isDeleted: true } : { table, key, row: rowIn(stored) }];
  });
  return { date, rows };
}
