/** Previews a migration on the rows and fields of a snapshot. The dry run must have passed. */
import { decodeWritten, encodeRow } from '../../values/cbor.ts';
import type { Task } from '../evaluation/executor.ts';
import type { TableMachine } from '../machine.ts';
import { AFTER, decodeKey, type Key } from '../rows/keys.ts';
import { FIELDS } from '../rows/layout.ts';
import { recordOf } from '../transactions/catalog.ts';
import type { TableDeclaration } from '../transactions/declarations.ts';
import { storedNamesOf } from '../transactions/fields.ts';
import { decodeStored, isSameBytes } from '../transactions/stored-row.ts';
import type { Transaction } from '../transactions/transaction.ts';
import { lostValues } from './lost-values.ts';
import { SnapshotRows } from './snapshot-rows.ts';

/** The preview of one table or field. A field counts as one row. */
export interface Preview {
  readonly name: string;
  readonly isField: boolean;
  readonly hasMigration: boolean;
  rows: number;
  changedRows: number;
  /** The first row that loses a value, or else that changes, or else the first one. */
  example: { readonly key: Key | null; readonly before: unknown; readonly after: unknown } | null;
  /** The number of rows for each finding of `lostValues`. */
  readonly lostValues: Map<string, number>;
}

/** Findings are capped, since an object that is used as a map has different paths in each row. */
const MAX_LOST_VALUES = 20;

/** Each call of `open` begins with the first chunk of the snapshot. */
export function previewMigration(
  { executor }: TableMachine,
  open: () => Iterator<unknown>,
): Preview[] {
  const view = new SnapshotRows(open);
  const { tables, fields, migrations } = executor.declarations;
  const catalog = executor.catalogOf(view);
  const inspect = (name: string, run: (transaction: Transaction) => void): void => {
    const read: Task['run'] = (_, transaction) => run(transaction);
    const { failure } = executor.run(
      { kind: 'dry run', name, time: view.head.date, mode: 'inspect', run: read },
      { view, maxBytes: Infinity, changedIndexes: new Set() },
    );
    if (failure !== null) throw failure.thrown;
  };
  const begin = (name: string, isField: boolean): Preview => {
    const counts = { rows: Number(isField), changedRows: 0, lostValues: new Map() };
    return { name, isField, hasMigration: migrations.has(name), example: null, ...counts };
  };

  const ofTable = (table: TableDeclaration): Preview => {
    const preview = begin(table.name, false);
    const { rows: prefix } = table.layout;
    const next = (from: string): string | undefined => view.seek(from, prefix + AFTER, false);
    inspect(table.name, (transaction) => {
      preview.rows = transaction.table(table).size;
    });
    for (let name = next(prefix); name !== undefined; name = next(`${name}\0`)) {
      const id = name.slice(prefix.length);
      inspect(table.name, (transaction) => {
        const rows = transaction.table(table);
        const cell = rows.cellAt(id);
        rows.valueOf(cell);
        add(preview, decodeKey(id), cell.stored!.value, rows.encodeValue(cell));
      });
      if (!preview.hasMigration) break;
    }
    return preview;
  };

  const ofField = (name: string, storedName: string): Preview => {
    const preview = begin(name, true);
    const stored = decodeWritten(decodeStored(view.get(FIELDS)!).value) as Record<string, unknown>;
    const encoded = (value: unknown): Uint8Array => encodeRow(value, Infinity, () => name)!;
    inspect('', (transaction) =>
      add(preview, null, encoded(stored[storedName]), encoded(transaction.fields()[name])),
    );
    return preview;
  };

  // The tables are sorted as in the snapshot, so that it is read only once.
  const stored = tables
    .filter(({ name }) => recordOf(catalog, name) !== undefined)
    .sort((one, other) => (one.layout.rows < other.layout.rows ? -1 : 1));
  return [
    ...stored.map(ofTable),
    ...fields.flatMap((name) =>
      storedNamesOf(executor.declarations, catalog, name).map((one) => ofField(name, one)),
    ),
  ];
}

function add(preview: Preview, key: Key | null, stored: Uint8Array, migrated: Uint8Array): void {
  const isChanged = !isSameBytes(stored, migrated);
  if (!isChanged && preview.example !== null) return;
  const [before, after] = [decodeWritten(stored), decodeWritten(migrated)];
  const lost = lostValues(before, after);
  const counts = preview.lostValues;
  if (preview.changedRows === 0 || (lost.length > 0 && counts.size === 0))
    preview.example = { key, before, after };
  preview.changedRows += Number(isChanged);
  for (const one of lost)
    if (counts.has(one) || counts.size < MAX_LOST_VALUES)
      counts.set(one, (counts.get(one) ?? 0) + 1);
}
