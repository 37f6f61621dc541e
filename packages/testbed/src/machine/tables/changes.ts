/** The rows that a transaction has changed, in the user's terms. */
import {
  decodeKey,
  decodeStored,
  decodeWritten,
  FIELDS,
  isBuiltInName,
  type Key,
  type RowView,
  tableOfRow,
  type Write,
} from '../../../../machine/src/index.ts';

/** A write together with the bytes that it replaced. Undefined means that the row is absent. */
export interface Written {
  readonly name: string;
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array | undefined;
}

export interface RowChange {
  /** The table is null for the state's other fields, which are stored as one row. */
  readonly table: string | null;
  readonly key: Key;
  readonly before: unknown;
  readonly after: unknown;
}

export const writtenOver = (rows: RowView, writes: readonly Write[]): Written[] =>
  writes.map(([name, after]) => ({ name, before: rows.get(name), after: after ?? undefined }));

export const decodeRow = (bytes: Uint8Array | undefined): unknown =>
  bytes && decodeWritten(decodeStored(bytes).value);

/** Decodes the writes, except for index entries, row counts and the built-in tables. */
export function rowChanges(written: readonly Written[]): RowChange[] {
  return written.flatMap(({ name, before, after }) => {
    const table = tableOfRow(name);
    if (table === null ? name !== FIELDS : isBuiltInName(table)) return [];
    const key = table === null ? '' : decodeKey(name, name.indexOf('\0') + 1);
    return { table, key, before: decodeRow(before), after: decodeRow(after) };
  });
}
