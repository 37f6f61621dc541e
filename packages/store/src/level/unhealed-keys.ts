/**
 * Serves the keys that a start could not heal on a full disk (heal.ts) from memory, and heals them
 * with the first batch that has puts, since such a batch is written only if there is room.
 */
import type { Page } from '../rows/rows.ts';
import type { Database } from './database.ts';
import { toBatch, type Versions } from './heal.ts';
import type { View } from './view.ts';

export function withUnhealedKeys(database: Database, versions: Versions): Database {
  // This is replaced and never changed, so that each read keeps the versions of its moment.
  let unhealed = versions;
  const frozen = new WeakMap<View, Versions>();

  async function read(
    seen: Versions,
    ...[from, before, limit, view]: Parameters<Database['read']>
  ): Promise<Page> {
    // A scan finds the newest version by itself, unless a compaction has dropped a deletion.
    const { rows, isLast } = await database.read(from, before, limit, view);
    const kept = rows.filter(({ key }) => seen.get(key) !== null);
    if (kept.length > 0 || isLast) return { rows: kept, isLast };
    return read(seen, `${rows.at(-1)!.key}\0`, before, limit, view);
  }

  async function getMany(keys: readonly string[]): Promise<readonly (Uint8Array | null)[]> {
    const seen = unhealed;
    const values = await database.getMany(keys);
    return keys.map((key, at) => (seen.has(key) ? seen.get(key) : values[at]) ?? null);
  }

  return {
    ...database,
    get: async (key) => (await getMany([key]))[0] ?? null,
    getMany,
    getNow: (key) => (unhealed.has(key) ? (unhealed.get(key) ?? null) : database.getNow(key)),
    read: (from, before, limit, view) =>
      read(view === undefined ? unhealed : frozen.get(view)!, from, before, limit, view),
    freeze() {
      const view = database.freeze();
      frozen.set(view, unhealed);
      return view;
    },
    async write({ deletes, puts }) {
      const others = new Map(unhealed);
      for (const key of deletes) others.delete(key);
      for (const { key } of puts) others.delete(key);
      const added = toBatch(puts.length > 0 ? others : []);
      await database.write({
        deletes: [...added.deletes, ...deletes],
        puts: [...added.puts, ...puts],
      });
      unhealed = puts.length > 0 ? new Map() : others;
    },
  };
}
