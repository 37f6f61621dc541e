/**
 * A set of keys that can be read in order from any point: by a rank, such as a hash, and then by
 * UTF-16 units. The keys are in buckets, each for one range of that order. A bucket is sorted only
 * when it is read, so a write costs less than half of an insertion into a B-tree, and no call
 * handles more buckets than it needs. Removed keys leave their bucket several at a time, since
 * finding one key in a bucket costs nearly as much as finding them all.
 */
import { firstFrom } from '../../../basics/src/index.ts';

/** A larger bucket is split. A smaller one joins its neighbour. */
const MAX_KEYS = 256;
const MIN_KEYS = 32;
/** The share of a bucket's keys that may be removed ones, whose memory is not counted. */
const MAX_REMOVED_SHARE = 1 / 8;
/** A bucket is split at the median of this many of its keys. */
const SAMPLES = 7;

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
  readonly #buckets: Bucket[] = [{ rank: 0, key: '', keys: [], removed: null, isSorted: true }];

  constructor(rankOf: (key: string) => number, keys: Iterable<string>) {
    this.#rankOf = rankOf;
    for (const key of keys) this.add(key);
  }

  /** The key must be absent. */
  add(key: string): void {
    const at = this.#indexOf(this.#rankOf(key), key);
    const bucket = this.#buckets[at]!;
    bucket.isSorted = false;
    if (bucket.keys.push(key) > MAX_KEYS) this.#split(at);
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
  *from(rank: number, key: string): Iterable<string> {
    const first = this.#indexOf(rank, key);
    const keys = this.#sorted(this.#buckets[first]!);
    const isEarlier = (one: string): boolean => isBefore(this.#rankOf(one), one, rank, key);
    yield* keys.slice(firstFrom(keys.length, (at) => isEarlier(keys[at]!)));
    for (let at = first + 1; at < this.#buckets.length; at += 1) {
      yield* this.#sorted(this.#buckets[at]!);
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

  /** The last bucket that does not start after this rank and key. */
  #indexOf(rank: number, key: string): number {
    const buckets = this.#buckets;
    return firstFrom(buckets.length - 1, (at) => {
      const next = buckets[at + 1]!;
      return !isBefore(rank, key, next.rank, next.key);
    });
  }

  #sorted(bucket: Bucket): readonly string[] {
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

  #split(at: number): void {
    const bucket = this.#buckets[at]!;
    const keys = purge(bucket);
    const { isSorted } = bucket;
    const samples = Array.from(
      { length: SAMPLES },
      (_, sample) => keys[Math.floor(((sample + 0.5) * keys.length) / SAMPLES)]!,
    );
    const { rank, key } = this.#ranked(samples)[SAMPLES >> 1]!;
    const lower: string[] = [];
    const upper: string[] = [];
    for (const one of keys) (isBefore(this.#rankOf(one), one, rank, key) ? lower : upper).push(one);
    // A copy has no spare capacity.
    bucket.keys = lower.slice();
    this.#buckets.splice(at + 1, 0, { rank, key, keys: upper.slice(), removed: null, isSorted });
  }

  /** Joins a bucket and the next one. */
  #join(at: number): void {
    const bucket = this.#buckets[at]!;
    const next = this.#buckets.splice(at + 1, 1)[0]!;
    bucket.keys = purge(bucket).concat(keysOf(next));
    bucket.isSorted &&= next.isSorted;
    if (bucket.keys.length > MAX_KEYS) this.#split(at);
  }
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

function isBefore(rank: number, key: string, otherRank: number, otherKey: string): boolean {
  return rank < otherRank || (rank === otherRank && key < otherKey);
}
