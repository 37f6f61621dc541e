/**
 * The snapshot of a definition with tables. The first chunk is `['seedraft-machine', 3, name,
 * version, 0, index, date, hi, lo]`, and each of the others `[name, value, name, value, ...]` for
 * replicated rows in their order. `hi` and `lo` are the sum of their hashes.
 */
import type { Digester, MachineOnDisk, Row } from '../../../../replica/src/index.ts';
import { assertReadable, MARK, SnapshotError, TABLES_FORMAT } from '../../snapshot.ts';
import {
  AppliedRows,
  decodeTotals,
  digestRows,
  type Head,
  RowSum,
  summaryOf,
  type Totals,
} from './applied-rows.ts';
import { CATALOG, END, isLeaf, nameOfLargeValue, TOTALS, type Write } from './layout.ts';
import { Leaf } from './leaf.ts';
import type { FrozenStorage } from './memory-storage.ts';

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

function headChunk(name: string | null, { version, index, date, hi, lo }: Totals): HeadChunk {
  return [MARK, TABLES_FORMAT, name, version, 0, index, date, hi, lo];
}

/** Groups rows into chunks. */
class Chunks {
  readonly #full: unknown[][] = [];
  #chunk: unknown[] = [];
  #bytes = 0;
  readonly #maxBytes: number;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  add(name: string, value: Uint8Array): void {
    this.#chunk.push(name, value);
    this.#bytes += name.length + value.length;
    if (this.#bytes >= this.#maxBytes) this.end();
  }

  end(): void {
    if (this.#chunk.length > 0) this.#full.push(this.#chunk);
    [this.#chunk, this.#bytes] = [[], 0];
  }

  takeFull(): unknown[] {
    return this.#full.splice(0);
  }
}

/**
 * Leaves are read from disk without the branches that hold their checksums, so a deleted or stale
 * one shows only in the digest of the chunks. Corrupt rows must give a snapshot too: it leaves out
 * the rows that are out of order, or whose large value is missing.
 */
export function snapshotEncoder(
  name: string | null,
  chunkBytes: number,
): ReturnType<MachineOnDisk['encoder']> {
  const chunks = new Chunks(chunkBytes);
  /** The rows of the last leaf, in reverse order, that wait until a large value has been read. */
  let waiting: ReturnType<Leaf['rows']> = [];
  /** The name of the last row of any leaf so far. */
  let last = '';

  /** Adds the waiting rows up to the first whose large value may still come after `key`. */
  function addWaiting(key: string, value: Uint8Array): void {
    for (let next = waiting.at(-1); next !== undefined; next = waiting.at(-1)) {
      const [row, held] = next;
      if (held instanceof Uint8Array) chunks.add(row, held);
      else if (nameOfLargeValue(row) > key) return;
      else if (nameOfLargeValue(row) === key) chunks.add(row, value);
      waiting.pop();
    }
  }

  function chunksOf({ key, value }: Row): unknown[] {
    if (key === TOTALS) return [headChunk(name, decodeTotals(value))];
    if (key > END) return [];
    addWaiting(key, value);
    if (key === END) chunks.end();
    else if (isLeaf(key)) {
      const rows = new Leaf(key, value).rows();
      waiting = (key > last ? rows : rows.filter(([row]) => row > last)).reverse();
      last = waiting[0]?.[0] ?? last;
      addWaiting(key, value);
    }
    return chunks.takeFull();
  }
  return (page) => page.flatMap(chunksOf);
}

/** Computes the digest that the rows would have after restoring the chunks. */
export function snapshotDigester(): Digester {
  const sum = new RowSum();
  let head: HeadChunk | undefined;
  return {
    take(chunk) {
      if (head === undefined) head = chunk as HeadChunk;
      else for (const [name, value] of rowsInChunk(chunk)) sum.add(summaryOf(name, value));
    },
    end() {
      const digest = digestRows(sum, headIn(head));
      const isRecorded = sum.hi === head![7] && sum.lo === head![8];
      return isRecorded
        ? { digest }
        : { digest, firstChunk: [...head!.slice(0, 7), sum.hi, sum.lo] };
    },
  };
}

/** Iterates over the chunks of a state in memory. The end or `return` releases the frozen view. */
export function chunksOfFrozen(
  name: string | null,
  storage: FrozenStorage,
  chunkBytes: number,
): Iterator<unknown> {
  function* all(): Generator<unknown, undefined> {
    const rows = new AppliedRows(storage);
    const chunks = new Chunks(chunkBytes);
    yield headChunk(name, decodeTotals(storage.get(TOTALS)));
    for (let key = rows.seek(CATALOG, END, false); key; key = rows.seek(`${key}\0`, END, false)) {
      chunks.add(key, rows.get(key)!);
      yield* chunks.takeFull();
    }
    chunks.end();
    yield* chunks.takeFull();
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

/** Restores a snapshot into `rows`, which must be empty. Both methods throw SnapshotError. */
export function snapshotRestorer(rows: AppliedRows): ReturnType<MachineOnDisk['restorer']> {
  let head: HeadChunk | undefined;
  return {
    take(chunk) {
      if (head !== undefined) {
        for (const row of rowsInChunk(chunk)) rows.put(row);
        // Pages are saved now, since the member paces a restore by the bytes written to storage.
        rows.savePages();
        return;
      }
      assertReadable({ hasTables: true }, chunk);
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
