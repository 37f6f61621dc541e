/** Recomputes index entries from the rows, and compares them with the stored entries. */

import { shown } from '../../../../../sim/src/index.ts';
import {
  decodeKey,
  encodeKey,
  type Key,
  type Table,
  tableOfRow,
} from '../../../../machine/src/index.ts';
import type { Misindexed } from '../checks/hooks.ts';
import { idOfEntry, type ListedRows } from './sorted-rows.ts';
import type { Version } from './version.ts';

/** Checks the rows to which `names` (rows or index entries) belong, or all rows if it is null. */
export function misindexed(
  version: Version,
  rows: ListedRows,
  names: readonly string[] | null,
  state: object,
): Misindexed | null {
  const { executor } = version;
  const catalog = executor.catalogOf(rows);
  for (const { name: table, property, layout, indexes } of executor.declarations.tables) {
    if (
      indexes.length === 0 ||
      names?.some((name) => tableOfRow(name) === table || name.startsWith(layout.entries)) === false
    )
      continue;
    const recorded = catalog.tables.find(({ name }) => name === table)?.indexes ?? [];
    const namesIn = (prefix: string): string[] => rows.list(prefix).map(([name]) => name);
    const allEntries = names === null ? namesIn(layout.entries) : [];
    const concerned = names ?? [...namesIn(layout.rows), ...allEntries];
    const byRow = new Map<string, readonly string[]>(Map.groupBy(allEntries, idOfEntry));
    const entriesOf = (id: string): readonly string[] =>
      byRow.getOrInsertComputed(id, () =>
        names === null ? [] : rows.entriesOf(layout.entries, id),
      );
    const ids = new Set(
      concerned.flatMap((name) => {
        if (name.startsWith(layout.rows)) return name.slice(layout.rows.length);
        return name.startsWith(layout.entries) ? idOfEntry(name) : [];
      }),
    );

    for (const index of indexes) {
      if (!recorded.some(({ name, isBuilt }) => name === index.name && isBuilt)) continue;
      const prefix = layout.entries + index.prefix;
      for (const id of ids) {
        const key = decodeKey(id);
        const all = (state as Record<string, Table>)[property]!;
        const wanted = all.has(key) ? encodedKeysOf(index, all.get(key), key) : [];
        const expected = wanted?.map((one) => prefix + one + id);
        const actual = entriesOf(id).filter((name) => name.startsWith(prefix));
        if (actual.length === expected?.length && actual.every((one, at) => one === expected[at]))
          continue;
        const keysOf = (some: string[]): string =>
          some.map((name) => shown(decodeKey(name, prefix.length))).join(' and ') || 'no key';
        const path = `state.${property}.get(${shown(key)})`;
        return {
          index: `${table}.${index.name}`,
          path,
          expected: expected ? keysOf(expected) : 'no valid key, or throws',
          actual: keysOf(actual),
        };
      }
    }
  }
  return null;
}

/** Returns null if the function of the index fails for this row. */
function encodedKeysOf(index: Table['indexes'][number], row: unknown, key: Key): string[] | null {
  try {
    const returned = index.keyOf(row, key);
    const keys = index.isMulti ? [...((returned ?? []) as Iterable<unknown>)] : [returned];
    return [...new Set(keys.flatMap((one) => (one == null ? [] : encodeKey(one as Key))))].sort();
  } catch {
    return null;
  }
}
