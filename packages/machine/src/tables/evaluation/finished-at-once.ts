/** The rows of a small table are rewritten within one entry, so no catalog shows that under way. */
import type { FinishedWork } from 'seedraft/replica';
import { type Catalog, recordOf } from '../transactions/catalog.ts';
import type { Declarations } from '../transactions/declarations.ts';

/** The migrations and builds of indexes that have begun and ended between two catalogs. */
export function finishedAtOnce(before: Catalog, after: Catalog, own: Declarations): FinishedWork[] {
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
