/**
 * A set of keys that can be read in order from any point: by a rank, such as a hash, and then by
 * UTF-16 units. The keys are in buckets, each for one range of that order. A bucket is split and
 * sorted only when it is read, as in a quicksort that skips the parts which nobody needs. So the
 * first page costs about one pass over the keys, and later ones ever less. Removed keys leave
 * their bucket several at a time, since finding one key in a bucket costs nearly as much as finding
 * them all.
 */
import { firstFrom } from '../../../basics/src/index.ts';
import { hashOfKey } from './table.ts';

/** A larger bucket is split before it is read. A smaller one joins its neighbour. */
const MAX_KEYS = 256;
const MIN_KEYS = 32;
/** A split makes at most this many buckets. More would make the first page dearer. */
const MAX_PARTS = 64;
/** The share of a bucket's keys that may be removed ones, whose memory is not counted. */
const MAX_REMOVED_SHARE = 1 / 8;
/** Makes a hash a signed 32-bit integer, which V8 handles without a box. */
const HASH_OFFSET = 0x8000_0000;

interface RankedKey {
  readonly rank: number;
  readonly key: string;
}

/** Its rank and key are the start of its range, which ends at those of the next bucket. */
interface Bucket extends RankedKey {
  keys: string[];
  /** The keys that are removed, but still in `keys`. A key that came back is in `keys` again. */
  removed: string[] | null;
  isSorted: boolean;
}

export class KeyOrder {
  readonly #rankOf: (key: string) => number;
  /** The first bucket also holds the keys before its start. */
  readonly #buckets: Bucket[];

  constructor(rankOf: (key: string) => number, keys: Iterable<string>) {
    this.#rankOf = rankOf;
    this.#buckets = [{ rank: 0, key: '', keys: [...keys], removed: null, isSorted: false }];
  }

  /** The key must be absent. */
  add(key: string): void {
    const rank = this.#rankOf(key);
    const bucket = this.#buckets[this.#indexOf(rank, key)]!;
    const { keys, removed } = bucket;
    bucket.isSorted &&= keys.length < MAX_KEYS && removed?.includes(key) !== true;
    if (bucket.isSorted) keys.splice(this.#placeIn(keys, rank, key), 0, key);
    else keys.push(key);
  }

  /** The key must be present. */
  remove(key: string): void {
    const at = this.#indexOf(this.#rankOf(key), key);
    const bucket = this.#buckets[at]!;
    bucket.removed ??= [];
    if (bucket.removed.push(key) < MAX_REMOVED_SHARE * bucket.keys.length) return;
    const isSmall = purge(bucket).length < MIN_KEYS;
    if (isSmall && this.#buckets.length > 1) this.#join(Math.max(0, at - 1));
  }

  /** Yields the keys from this rank and key on. The set must not change meanwhile. */
  *from(rank: number, key: string): Generator<string, undefined> {
    let at = this.#indexOf(rank, key);
    while (this.#splitIfLarge(at)) at = this.#indexOf(rank, key);
    const keys = this.#sorted(at);
    for (let place = this.#placeIn(keys, rank, key); place < keys.length; place += 1)
      yield keys[place]!;
    for (at += 1; at < this.#buckets.length; at += 1) {
      while (this.#splitIfLarge(at));
      yield* this.#sorted(at);
    }
  }

  /** Whether it holds exactly these keys, each in its place. */
  holds(expected: ReadonlyMap<string, unknown>): boolean {
    const buckets = this.#buckets.map((bucket) => ({ ...bucket, keys: keysOf(bucket) }));
    const all = buckets.flatMap(({ keys }) => keys);
    const isInOrder = ({ keys, isSorted }: Bucket, at: number): boolean =>
      keys.every((key) => expected.has(key) && this.#indexOf(this.#rankOf(key), key) === at) &&
      (!isSorted || this.#ranked(keys).every(({ key }, place) => key === keys[place]));
    return (
      all.length === expected.size && new Set(all).size === all.length && buckets.every(isInOrder)
    );
  }

  #indexOf(rank: number, key: string): number {
    return indexIn(this.#buckets, rank, key);
  }

  /** The position of the first of these sorted keys that is not before this rank and key. */
  #placeIn(keys: readonly string[], rank: number, key: string): number {
    return firstFrom(keys.length, (at) => isBefore(this.#rankOf(keys[at]!), keys[at]!, rank, key));
  }

  #sorted(at: number): readonly string[] {
    const bucket = this.#buckets[at]!;
    const keys = purge(bucket);
    if (!bucket.isSorted) bucket.keys = this.#ranked(keys).map(({ key }) => key);
    bucket.isSorted = true;
    return bucket.keys;
  }

  /** Returns the keys in order. */
  #ranked(keys: readonly string[]): RankedKey[] {
    return keys
      .map((key) => ({ rank: this.#rankOf(key), key }))
      .sort((a, b) => a.rank - b.rank || (a.key < b.key ? -1 : 1));
  }

  /** Splits a bucket at evenly spaced keys of a sample. Returns false if it is small enough. */
  #splitIfLarge(at: number): boolean {
    const bucket = this.#buckets[at]!;
    const keys = purge(bucket);
    if (keys.length <= MAX_KEYS) return false;
    const { isSorted } = bucket;
    const length = Math.floor(Math.sqrt(keys.length));
    const samples = Array.from({ length }, (_, sample) => keys[sample * length]!);
    const ranked = this.#ranked(samples);
    const count = Math.min(Math.ceil((2 * keys.length) / MAX_KEYS), MAX_PARTS);
    const parts = Array.from({ length: count }, (_, part): Bucket => {
      const { rank, key } = part === 0 ? bucket : ranked[Math.floor((part * length) / count)]!;
      return { rank, key, keys: [], removed: null, isSorted };
    });
    for (const key of keys) parts[indexIn(parts, this.#rankOf(key), key)]!.keys.push(key);
    // A copy has no spare capacity.
    for (const part of parts) part.keys = part.keys.slice();
    this.#buckets.splice(at, 1, ...parts);
    return true;
  }

  /** Joins a bucket and the next one. */
  #join(at: number): void {
    const bucket = this.#buckets[at]!;
    const next = this.#buckets.splice(at + 1, 1)[0]!;
    bucket.keys = purge(bucket).concat(keysOf(next));
    bucket.isSorted &&= next.isSorted;
  }
}

/** The two orders in which keys are listed: that of scans, and that of cursors. */
export const RANKS = {
  byText: (): number => 0,
  byHash: (key: string): number => rankOfHash(hashOfKey(key)) | 0,
};
export type OrderName = keyof typeof RANKS;

/** A cursor may be beyond the highest hash. */
export const rankOfHash = (hash: number): number => hash - HASH_OFFSET;

/** The last bucket that does not start after this rank and key. */
function indexIn(buckets: readonly Bucket[], rank: number, key: string): number {
  return firstFrom(buckets.length - 1, (at) => {
    const next = buckets[at + 1]!;
    return !isBefore(rank, key, next.rank, next.key);
  });
}

/** The keys of a bucket without the removed ones, in the same order. */
function keysOf({ keys, removed }: Bucket): string[] {
  if (removed === null) return keys;
  const counts = new Map<string, number>();
  for (const key of removed) counts.set(key, (counts.get(key) ?? 0) + 1);
  return keys.filter((key) => {
    const count = counts.get(key) ?? 0;
    if (count > 0) counts.set(key, count - 1);
    return count === 0;
  });
}

/** Takes the removed keys out of a bucket, and returns the others. */
function purge(bucket: Bucket): string[] {
  bucket.keys = keysOf(bucket);
  bucket.removed = null;
  return bucket.keys;
}

export function isBefore(rank: number, key: string, otherRank: number, otherKey: string): boolean {
  return rank < otherRank || (rank === otherRank && key < otherKey);
}
