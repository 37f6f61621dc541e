/**
 * The table of all keys, in memory (memory-table.ts) or on disk (disk-table.ts). All data types
 * share it, so expiry, deletion, watches, revisions and snapshots exist once. Both tables give the
 * same answers and the same digest. The digest is the sum of all entries' hashes: it is independent
 * of order and history and takes constant time to update, but does not show where two members
 * differ.
 */
import { type Digest, Hash64 } from '../../../codec/src/index.ts';
import type { Row } from '../../../replica/src/index.ts';
import type { KvType } from '../contract/command.ts';
import type { Deletions } from './deletions.ts';
import type { Pages } from './pages.ts';

/** Expiry of a key that never expires. */
export const NEVER = Infinity;

/** The content of a key, without its expiry. */
export interface Content {
  readonly type: KvType;
  /**
   * The canonical encoding of a plain value: immutable, comparable and of known size. For other
   * types, see ring.ts, hyperloglog.ts and bloom.ts.
   */
  readonly bytes: Uint8Array;
  /** Only sketches have pages. */
  readonly pages: Pages | null;
}

export interface Entry extends Content {
  readonly namespace: { readonly name: string };
  readonly key: string;
  readonly revision: number;
  /** Cluster time, ms, or NEVER. */
  readonly expires: number;
}

export interface HashedKey {
  readonly key: string;
  /** 32 bits, the same on every member. */
  readonly hash: number;
}

/** The entries that a caller will skip: their number, and at least their bytes on disk. */
export interface Skipped {
  rows: number;
  bytes: number;
}

export interface Table {
  /** Approximate bytes in memory or on disk. */
  readonly size: number;
  /** The part of `size` on the JavaScript heap, which has its own limit. */
  readonly heapBytes: number;
  /** No key expires before this cluster time. */
  readonly nextDeadline: number;
  readonly deletions: Deletions;
  digest(): Digest;
  get(namespace: string, key: string): Entry | undefined;
  put(namespace: string, key: string, content: Content, revision: number, expires: number): Entry;
  /** Removes an entry that this table has returned, and still has. */
  remove(entry: Entry): void;
  /** Removes a namespace with all its keys, in constant time, and returns their number. */
  drop(namespace: string): number;
  count(namespace: string): number;
  /**
   * The entries that begin with `prefix` and come after the key `after`, in order of UTF-16 units.
   * Yields at least `limit + 1` if that many exist, besides those that the caller will skip.
   */
  inOrder(
    namespace: string,
    prefix: string,
    after: string | null,
    limit: number,
    skipped?: Skipped,
  ): Iterable<Entry>;
  /**
   * The keys in order of their hashes, from the hash `cursor` on. Yields the keys of at least
   * `limit + 1` hashes if that many exist. Insertion order would differ on a member that was
   * restored from a snapshot.
   */
  byHash(namespace: string, cursor: number, limit: number): Iterable<HashedKey>;
  /**
   * Entries that expire at or before `time`: all, or a limited number from disk. Each must be
   * removed before the next is taken.
   */
  due(time: number): Iterable<Entry>;
  /** See `StateMachine.auditCaches`. */
  audit(rows?: ReadonlyMap<string, Row>): string | null;
}

/** A share of a table's digest and size. */
export interface Sums extends Digest {
  readonly size: number;
}

export function addsUp(parts: Iterable<Sums>, total: Sums): boolean {
  let { hi, lo, size } = total;
  for (const part of parts) {
    hi -= part.hi;
    lo -= part.lo;
    size -= part.size;
  }
  return (hi | lo) === 0 && size === 0;
}

/** The hash of a namespace's name, with which the hashes of its entries begin. */
export interface Seed {
  readonly seedHi: number;
  readonly seedLo: number;
}

/** The index in this list identifies a type in the digest and on disk. */
export const TYPES: readonly KvType[] = ['value', 'ring', 'hyperloglog', 'bloom'];

const hash = new Hash64();

export function seedOf(namespace: string): Seed {
  const { hi, lo } = hash.reset().text(namespace);
  return { seedHi: hi, seedLo: lo };
}

export function hashOfKey(key: string): number {
  return hash.reset().text(key).lo;
}

/** Hashes an entry. The result is valid until the next hash is computed. */
export function hashOfEntry(
  { seedHi, seedLo }: Seed,
  key: string,
  { type, bytes, pages }: Content,
  revision: number,
  expires: number,
): Hash64 {
  hash.reset(seedHi, seedLo).text(key).bytes(bytes);
  hash.number(revision).number(expires === NEVER ? 0 : expires);
  if (type !== 'value') hash.word(TYPES.indexOf(type));
  if (pages !== null) hash.word(pages.sums.hi).word(pages.sums.lo);
  return hash;
}
