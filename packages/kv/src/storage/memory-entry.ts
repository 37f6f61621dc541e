/** Entries of the table in memory, and estimates of their size. */
import { heapBytesOfTree } from './page-tree.ts';
import { PAGE_BYTES, type Pages, pagesIn } from './pages.ts';
import type { Entry, HashedKey, Seed } from './table.ts';

export interface Namespace extends Seed {
  readonly name: string;
  readonly entries: Map<string, MemoryEntry>;
  /** Position in the order of creation. */
  readonly position: number;
  /** Sorted keys; null after keys were added or removed, until they are asked for. */
  sorted: readonly string[] | null;
  /** Keys in the order of their hashes; null likewise. */
  hashed: readonly HashedKey[] | null;
  /** The namespace's share of digest and size, so that it can be dropped in constant time. */
  hi: number;
  lo: number;
  size: number;
  heapBytes: number;
  /** Whether one of its keys has ever had an expiry. */
  hasDeadlines: boolean;
  /** False once the namespace was dropped with all its entries. */
  live: boolean;
}

export interface MemoryEntry extends Entry {
  readonly namespace: Namespace;
  /** Position of its key in the order of insertion within the namespace. */
  readonly position: number;
  /** Number of versions that had been frozen when the entry was created. */
  readonly generation: number;
  /** Signed 32-bit integers: V8 stores them in the object, without a box. */
  readonly hi: number;
  readonly lo: number;
  /**
   * False once the entry was replaced. It stays true when the whole namespace was dropped: see
   * `isLive`.
   */
  live: boolean;
  /** Its item in the expiry queue, or null if the key does not expire. */
  deadline: Deadline | null;
}

/** An item of the expiry queue, which may outlive the entry. */
export interface Deadline {
  readonly expires: number;
  /** The entry, or null once it was replaced. */
  entry: MemoryEntry | null;
}

export function isLive(entry: MemoryEntry): boolean {
  return entry.live && entry.namespace.live;
}

/**
 * Bytes of an entry besides its key and value: the entry, its place in the map, and the array
 * object around its bytes. Measured with maps of 100,000 to 500,000 keys in Node 20, 22 and 24, and
 * including the half-empty map after it doubles.
 */
const ENTRY_OVERHEAD = 300;
/** V8 keeps arrays up to this size on its heap, each with its own buffer object. */
const ON_HEAP_BYTES = 64;
const ON_HEAP_OVERHEAD = 110;
/** Overhead of the objects around each page of a sketch, as a share of its bytes. */
const PAGE_OVERHEAD = 0.25;

/** The objects of a sketch besides its pages. */
const SKETCH_OVERHEAD = 200;
/** A namespace with its empty map. */
const NAMESPACE_OVERHEAD = 450;

export function heapBytesOf({ key, bytes, pages }: MemoryEntry): number {
  return heapBytesOfItem(key, bytes) + (pages === null ? 0 : heapBytesOfSketch(pages));
}

function heapBytesOfSketch({ sums, count }: Pages): number {
  const filled = pagesIn(sums.size);
  return SKETCH_OVERHEAD + heapBytesOfPages(filled * PAGE_BYTES) + heapBytesOfTree(filled, count);
}

export const heapBytesOfNamespace = (name: string): number => NAMESPACE_OVERHEAD + 2 * name.length;

export function heapBytesOfItem(key: string, { length }: Uint8Array): number {
  const onHeap = length <= ON_HEAP_BYTES ? ON_HEAP_OVERHEAD + length : 0;
  return ENTRY_OVERHEAD + 2 * key.length + onHeap;
}

export function heapBytesOfPages(bytes: number): number {
  return Math.ceil(bytes * PAGE_OVERHEAD);
}

/** A start holds the snapshot in memory too, which has a byte for each page of zeros. */
export function bytesBesideHeapOf({ bytes, pages }: MemoryEntry): number {
  return (
    (bytes.length <= ON_HEAP_BYTES ? 0 : bytes.length) +
    (pages === null ? 0 : pages.sums.size + pages.count)
  );
}
