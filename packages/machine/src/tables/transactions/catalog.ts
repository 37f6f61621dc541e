/** The replicated record of which version the rows have, and which tables and indexes exist. */
import { decodeOrThrow, encode } from '../../../../codec/src/index.ts';

export interface IndexRecord {
  readonly name: string;
  readonly isUnique: boolean;
  /** False until every row has its entry. */
  readonly isBuilt: boolean;
  /**
   * The `sourceHash` of the function that gives all stored entries, or `MIXED_SOURCES`. A leader of
   * 0.9.0 records none, which counts as unchanged.
   */
  readonly sourceHash?: number;
}

/** Recorded while a leader writes rows with a function that it has not checked against all rows. */
export const MIXED_SOURCES = -1;

export interface TableRecord {
  readonly name: string;
  /** A row that is stamped with an earlier version is treated as having this version. */
  readonly version: number;
  readonly indexes: readonly IndexRecord[];
  /**
   * The progress of the background migration and indexing, or null if none is running. `from` is
   * the encoded key at which it resumes, and `done` counts the finished rows.
   */
  readonly migration: { readonly from: string; readonly done: number } | null;
}

export interface Catalog {
  /** The version is 0 in a new cluster. */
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

export function recordOfIndex(
  catalog: Catalog,
  table: string,
  index: string,
): IndexRecord | undefined {
  return recordOf(catalog, table)?.indexes.find(({ name }) => name === index);
}

export function isIndexBuilt(catalog: Catalog, table: string, index: string): boolean {
  return recordOfIndex(catalog, table, index)?.isBuilt === true;
}
