/** What `state()` of a definition declares: its tables with their indexes, and its other fields. */
import type { Migration } from '../../types.ts';
import type { Key } from '../rows/keys.ts';
import type { TableLayout } from '../rows/layout.ts';
import { type Catalog, type IndexRecord, recordOf, type TableRecord } from './catalog.ts';

export interface IndexDeclaration {
  /** Handlers read the index as `by[property]`. */
  readonly property: string;
  /**
   * The name in the catalog. The name of a multi-index ends in `[]`, so that code which declares an
   * ordinary index under the same property builds a separate index instead of
   * misreading these entries.
   */
  readonly name: string;
  /** The encoded name, which is the prefix of all entries of this index. */
  readonly prefix: string;
  /** A reload of the definition replaces this. */
  keyOf: (row: unknown, key: Key) => unknown;
  /** The hash of the source of `keyOf`. The simulator has none, so no run depends on a bundler. */
  readonly sourceHash: number | undefined;
  readonly isUnique: boolean;
  /** Whether `keyOf` returns a list of keys. */
  readonly isMulti: boolean;
  /** The timer that takes its deadlines from this index, whose keys must then be numbers. */
  timer?: string;
}

export interface TableDeclaration {
  /** Handlers read the table as `state[property]`. */
  readonly property: string;
  /** The name in the catalog and in the rows. A renamed table keeps its first name there. */
  readonly name: string;
  readonly layout: TableLayout;
  readonly indexes: readonly IndexDeclaration[];
  /** These rows are written when the table is first added to the catalog. */
  readonly initialRows: readonly (readonly [Key, Uint8Array])[];
  /** A built-in table is not in the catalog, and is independent of the definition's version. */
  readonly isBuiltIn?: true;
}

export interface Declarations {
  readonly version: number;
  readonly tables: readonly TableDeclaration[];
  readonly fields: readonly string[];
  /** The current name of each renamed field, by its earlier name. */
  readonly renamed: ReadonlyMap<string, string>;
  /** The fields and tables that the definition says it has removed. */
  readonly removed: readonly string[];
  /** The initial values of the fields, as one encoded object. */
  readonly initialFields: Uint8Array;
  /** The migration functions, by the `name` of their table or field. */
  readonly migrations: ReadonlyMap<string, Migration>;
}

/** Returns the stored tables that the code does not declare. */
export const lackedTables = ({ tables }: Declarations, catalog: Catalog): TableRecord[] =>
  catalog.tables.filter(({ name }) => !tables.some((table) => table.name === name));

/**
 * Returns a unique index that the stored table has, and that this code cannot keep up. Code of
 * another version is not meant, since it runs commands only once a majority has switched to it.
 */
export function lackedUniqueIndex(
  { version }: Declarations,
  catalog: Catalog,
  table: TableDeclaration,
): IndexRecord | undefined {
  if (version !== catalog.version) return undefined;
  const isDeclared = (name: string): boolean =>
    table.indexes.some((index) => index.isUnique && index.name === name);
  return recordOf(catalog, table.name)?.indexes.find(
    ({ name, isUnique }) => isUnique && !isDeclared(name),
  );
}

/** Whether another function may have computed the stored entries of an index. */
export const hasOtherSource = (index: IndexDeclaration, { sourceHash }: IndexRecord): boolean =>
  sourceHash !== undefined && sourceHash !== index.sourceHash;

/** Returns those of a row's index entries that belong to this index. */
export const entriesIn = ({ prefix }: IndexDeclaration, entries: readonly string[]): string[] =>
  entries.filter((entry) => entry.startsWith(prefix));

/** Comparing the joined entries is exact, since they are sorted and none is a prefix of another. */
export const hasSameEntries = (
  index: IndexDeclaration,
  one: readonly string[],
  other: readonly string[],
): boolean => entriesIn(index, one).join('') === entriesIn(index, other).join('');

export const nameOfIndex = (
  table: { readonly name: string },
  index: { readonly name: string },
): string => `${table.name}.${index.name}`;

/** Runs a migration function. Throws if it returns nothing, which would erase the row or field. */
export function migrated(
  name: string,
  migrate: Migration,
  value: unknown,
  version: number,
  key: Key,
): unknown {
  // The times in stored rows are dates already.
  const returned = migrate(value, version, { key, dateOf: (time) => time });
  if (returned !== undefined || value === undefined) return returned;
  throw new TypeError(`migrate.${name} must return the row or field`);
}
