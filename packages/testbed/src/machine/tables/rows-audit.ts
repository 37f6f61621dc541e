/** Compares the rows that a member would return with the committed ones (S22.cache). */
import { decodeOrThrow } from '../../../../codec/src/index.ts';
import { layoutOf, tableOfRow } from '../../../../machine/src/index.ts';
import { isSameBytes } from './same.ts';
import type { ListedRows } from './sorted-rows.ts';

/** Names the first row or count that is wrong, or returns null. */
export function wrongRow(
  found: readonly (readonly [string, Uint8Array])[],
  committed: ListedRows,
): string | null {
  const expected = committed.list('');
  const counts = new Map<string, number>();
  for (const [at, [name, value]] of expected.entries()) {
    if (found[at]?.[0] !== name || !isSameBytes(found[at][1], value))
      return `the row ${JSON.stringify(name)} in the tree`;
    const table = tableOfRow(name);
    if (table !== null) counts.set(table, (counts.get(table) ?? 0) + 1);
  }
  for (const [table, count] of counts) {
    const stored = committed.get(layoutOf(table).count);
    if (stored === undefined || decodeOrThrow(stored) !== count) return `the size of ${table}`;
  }
  return found.length === expected.length ? null : 'the number of rows in the tree';
}
