/**
 * A small table is migrated within a single entry, so no applied catalog ever shows that migration
 * in progress. It can be detected only by comparing catalogs.
 */
import type { FinishedWork } from '../../../../replica/src/index.ts';
import { type Catalog, recordOf } from '../transactions/catalog.ts';
import type { Declarations } from '../transactions/declarations.ts';

/** Returns the migrations and index builds that both began and ended between two catalogs. */
export function workFinishedBetween(
  before: Catalog,
  after: Catalog,
  own: Declarations,
): FinishedWork[] {
  // Only the code of the new version knows which tables it migrates.
  const isSwitch = after.version > before.version && after.version === own.version;
  return after.tables.flatMap(({ name: table, indexes, migration }) => {
    const earlier = recordOf(before, table);
    if (earlier === undefined || migration !== null) return [];
    const added = indexes.filter(({ name }) => !earlier.indexes.some((one) => one.name === name));
    return [
      ...(isSwitch && own.migrations.has(table) ? [{ table }] : []),
      ...added.map(({ name: index }) => ({ table, index })),
    ];
  });
}
