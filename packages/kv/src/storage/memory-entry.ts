/** Entries of the table in memory, and estimates of their size. */
import type { KvType } from '../contract/command.ts';
import type { KeyOrder } from './key-order.ts';
import { heapBytesOfTree } from './page-tree.ts';
import { PAGE_BYTES, type Pages, pagesIn } from './pages.ts';
import { type Content, type Entry, hashOfEntry, NEVER, type Seed } from './table.ts';

/** An item of a heap of the expiry queue. */
export interface Expiring {
  readonly expires: number;
  heapIndex: number;
}

export interface Namespace extends Seed, Expiring {
  readonly name: string;
  readonly entries: Map<string, MemoryEntry>;
  /** Position in the order of creation. */
  readonly position: number;
  /** The keys in the order of scans, and in that of cursors. Both are null until one is read. */
  byText: KeyOrder | null;
  byHash: KeyOrder | null;
  /** The namespace's share of digest and size, so that it can be dropped in constant time. */
  hi: number;
  lo: number;
  size: number;
  heapBytes: number;
  /** The heap of its entries that expire, or null if none does. */
  expiring: MemoryEntry[] | null;
  /** When the first of `expiring` expires. */
  expires: number;
}

export class MemoryEntry implements Entry, Expiring {
  readonly namespace: Namespace;
  readonly key: string;
  readonly type: KvType;
  readonly bytes: Uint8Array;
  readonly pages: Pages | null;
  readonly revision: number;
  readonly expires: number;
  /** Position of its key in the order of insertion within the namespace. */
  readonly position: number;
  /** Number of versions that had been frozen when the entry was created. */
  readonly generation: number;
  /** Signed 32-bit integers: V8 stores them in the object, without a box. */
  readonly hi: number;
  readonly lo: number;
  heapIndex = 0;

  constructor(
    namespace: Namespace,
    key: string,
    content: Content,
    revision: number,
    expires: number,
    position: number,
    generation: number,
  ) {
    const hash = hashOfEntry(namespace, key, content, revision, expires);
    this.namespace = namespace;
    this.key = key;
    this.type = content.type;
    this.bytes = content.bytes;
    this.pages = content.pages;
    this.revision = revision;
    // Entries share the box of the constant, and would each get a new one for the argument.
    if (expires === NEVER) this.expires = NEVER;
    else this.expires = expires;
    this.position = position;
    this.generation = generation;
    this.hi = hash.hi | 0;
    this.lo = hash.lo | 0;
  }
}

/**
 * Bytes of an entry besides its key and value: the entry, its places in the map and the two
 * orders, and the array object around its bytes. Measured with 100,000 to 500,000 keys, including
 * the half-empty map after it doubles.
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
