/**
 * The snapshot of a definition with tables. The first chunk is `['seedraft-machine', 3, name,
 * version, 0, index, date, hi, lo]`, and each of the others `[name, value, name, value, ...]` for
 * replicated rows in their order. `hi` and `lo` are the sum of their hashes.
 */
import type { MachineOnDisk, Row } from 'seedraft/replica';
import { assertOwnSnapshot, MARK, SnapshotError, TABLES_FORMAT } from '../../snapshot.ts';
import {
  AppliedRows,
  decodeTotals,
  type Head,
  RowSum,
  summaryOf,
  type Totals,
} from './applied-rows.ts';
import { CATALOG, END, TOTALS, type Write } from './layout.ts';
import type { FrozenStorage } from './memory-storage.ts';

const CHUNK_BYTES = 64 * 1024;

type HeadChunk = readonly [
  string,
  number,
  string | null,
  number,
  0,
  number,
  number,
  number,
  number,
];

/**
 * The disk's rows are read without the tree, so their sum is checked at the end: an old row must
 * not reach a backup or another member.
 */
export function snapshotEncoder(
  name: string | null,
  damaged: () => Error,
): ReturnType<MachineOnDisk['encoder']> {
  const sum = new RowSum();
  let totals: Totals | undefined;
  let chunk: unknown[] = [];
  let bytes = 0;

  function chunksOf({ key, value }: Row): unknown[] {
    if (key === TOTALS) {
      totals = decodeTotals(value);
      const { version, index, date, hi, lo } = totals;
      return [[MARK, TABLES_FORMAT, name, version, 0, index, date, hi, lo] satisfies HeadChunk];
    }
    if (key > END) return [];
    if (key < END) {
      const summary = summaryOf(key, value);
      sum.add(summary);
      chunk.push(key, value);
      bytes += summary[2];
      if (bytes < CHUNK_BYTES) return [];
    } else if (sum.hi !== totals?.hi || sum.lo !== totals.lo) throw damaged();

    const full = chunk;
    [chunk, bytes] = [[], 0];
    return full.length === 0 ? [] : [full];
  }
  return (page) => page.flatMap(chunksOf);
}

/** The chunks of a state in memory. The view is released at their end, or by `return`. */
export function chunksOfFrozen(name: string | null, storage: FrozenStorage): Iterator<unknown> {
  const rows = new AppliedRows(storage);
  const encode = snapshotEncoder(name, () => rows.damaged(TOTALS));
  const read = (key: string): readonly unknown[] => encode([{ key, value: storage.get(key)! }]);

  function* all(): Generator<unknown, undefined> {
    yield* read(TOTALS);
    for (let key = rows.seek(CATALOG, END, false); key; key = rows.seek(`${key}\0`, END, false)) {
      yield* read(key);
    }
    yield* read(END);
    storage.release();
  }
  const chunks = all();
  return {
    next: () => chunks.next(),
    return: () => {
      storage.release();
      return chunks.return(undefined);
    },
  };
}

export function headIn(firstChunk: unknown): Head {
  const [, , , version, , index, date] = firstChunk as HeadChunk;
  return { version, index, date };
}

/** The rows in any chunk but the first. */
export function* rowsInChunk(chunk: unknown): Generator<Write & readonly [string, Uint8Array]> {
  const flat = chunk as readonly unknown[];
  for (let at = 0; at < flat.length; at += 2)
    yield [flat[at] as string, flat[at + 1] as Uint8Array];
}

/** Fills empty rows. Both methods throw SnapshotError. */
export function snapshotRestorer(
  name: string | null,
  rows: AppliedRows,
): ReturnType<MachineOnDisk['restorer']> {
  let head: HeadChunk | undefined;
  return {
    take(chunk) {
      if (head !== undefined) {
        for (const row of rowsInChunk(chunk)) rows.put(row);
        return;
      }
      assertOwnSnapshot({ name, hasTables: true }, chunk);
      head = chunk as HeadChunk;
      rows.head = headIn(head);
    },
    end() {
      if (rows.sum.hi === head?.[7] && rows.sum.lo === head[8]) return;
      throw new SnapshotError(
        'the rows of the snapshot do not match its digest: use another backup',
      );
    },
  };
}
