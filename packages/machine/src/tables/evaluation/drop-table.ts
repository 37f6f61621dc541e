/**
 * Deletes a table or field that the definition no longer declares. Each command deletes one batch
 * of rows.
 */
import { decodeOrThrow, encode } from '../../../../codec/src/index.ts';
import { type Rejection, reject } from '../../rejection.ts';
import { AFTER } from '../rows/keys.ts';
import { CATALOG, layoutOf } from '../rows/layout.ts';
import { type Catalog, decodeCatalog, recordOf } from '../transactions/catalog.ts';
import { lackedFields } from '../transactions/fields.ts';
import { decodeStored } from '../transactions/stored-row.ts';
import type { Transaction } from '../transactions/transaction.ts';

/** These limits are not in `TUNING`, because no simulated operator drops a table. */
const MAX_ROWS = 500;
const MAX_BYTES_READ = 2 << 20;
/** The maximum bytes that a deletion adds to a log entry, besides the name of the row. */
const DELETION_BYTES = 8;

export interface DroppedRows {
  readonly deleted: number;
  /** The number of remaining rows. When it is 0, the table itself has been removed. */
  readonly left: number;
}

/** Each command leaves a consistent table, in case a rollback declares it again. */
export function dropRows(transaction: Transaction, table: string): DroppedRows | Rejection {
  const { declarations, maxBytes } = transaction.context;
  if (declarations.tables.some(({ name }) => name === table))
    return stillDeclared(`table ${table}`);
  // An earlier command of this entry may have changed the catalog.
  const catalog = decodeCatalog(transaction.read(CATALOG));
  if (catalog.fields.includes(table)) return dropField(transaction, catalog, table);
  if (recordOf(catalog, table) === undefined)
    return reject('INVALID_INPUT', `there is no table ${table}`);

  const { rows, entries, count } = layoutOf(table);
  let [deleted, bytes] = [0, 0];
  const remove = (name: string, length: number): void => {
    transaction.write(name, null, length);
    bytes += DELETION_BYTES + name.length;
  };
  const hasRoom = (): boolean =>
    deleted < MAX_ROWS && bytes < maxBytes / 8 && transaction.bytesRead < MAX_BYTES_READ;
  let row = transaction.seekStored(rows, rows + AFTER);
  while (row !== undefined && hasRoom()) {
    const stored = transaction.read(row)!;
    remove(row, stored.length);
    for (const entry of decodeStored(stored).entries)
      remove(entries + entry + row.slice(rows.length), 0);
    deleted += 1;
    row = transaction.seekStored(`${row}\0`, rows + AFTER);
  }

  const counted = transaction.read(count);
  if (row !== undefined) {
    const left = (decodeOrThrow(counted!) as number) - deleted;
    transaction.write(count, encode(left), counted!.length);
    return { deleted, left };
  }
  if (counted !== undefined) remove(count, counted.length);
  transaction.writeCatalog({
    ...catalog,
    tables: catalog.tables.filter(({ name }) => name !== table),
  });
  return { deleted, left: 0 };
}

function dropField(
  transaction: Transaction,
  catalog: Catalog,
  field: string,
): DroppedRows | Rejection {
  const lacked = lackedFields(transaction.context.declarations, catalog);
  if (!lacked.includes(field)) return stillDeclared(`field ${field}`);
  delete transaction.fields()[field];
  transaction.writeCatalog({ ...catalog, fields: catalog.fields.filter((name) => name !== field) });
  return { deleted: 0, left: 0 };
}

function stillDeclared(what: string): Rejection {
  const remedy = 'Remove it from state(), and deploy that to every member first';
  return reject('INVALID_INPUT', `the leader still declares the ${what}. ${remedy}`);
}
