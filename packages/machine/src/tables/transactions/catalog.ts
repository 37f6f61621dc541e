/** The replicated record of which version the rows have, and which tables and indexes exist. */
import { decodeOrThrow, encode } from 'seedraft/codec';

export interface IndexRecord {
  readonly name: string;
  readonly isUnique: boolean;
  /** False until every row has its entry. */
  readonly isBuilt: boolean;
}

export interface TableRecord {
  readonly name: string;
  /** Rows that were written by an earlier version have the shape of this one. */
  readonly version: number;
  readonly indexes: readonly IndexRecord[];
  /**
   * While its rows are migrated and indexed in the background: the encoded key at which that goes
   * on, and the number of rows before it.
   */
  readonly migration: { readonly from: string; readonly done: number } | null;
}

export interface Catalog {
  /** 0 in a new cluster. */
  readonly version: number;
  /** Fields and tables stay when a deployment drops them, so that a rollback finds them. */
  readonly fields: readonly string[];
  readonly tables: readonly TableRecord[];
}

const NO_CATALOG: Catalog = { version: 0, fields: [], tables: [] };

export const encodeCatalog = (catalog: Catalog): Uint8Array => encode(catalog);

export function decodeCatalog(bytes: Uint8Array | undefined): Catalog {
  return bytes === undefined ? NO_CATALOG : (decodeOrThrow(bytes) as Catalog);
}

export function recordOf({ tables }: Catalog, name: string): TableRecord | undefined {
  return tables.find((table) => table.name === name);
}

export function withRecord(catalog: Catalog, record: TableRecord): Catalog {
  const at = catalog.tables.findIndex(({ name }) => name === record.name);
  const tables = at === -1 ? [...catalog.tables, record] : catalog.tables.with(at, record);
  return { ...catalog, tables };
}

export function isIndexBuilt(catalog: Catalog, table: string, index: string): boolean {
  return recordOf(catalog, table)?.indexes.find(({ name }) => name === index)?.isBuilt === true;
}
