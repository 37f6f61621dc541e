/** Ranges of seed numbers. The seed itself is a string derived from the number. */

/** Seed numbers from `first` to `last`, both included; empty if last < first. */
export interface SeedRange {
  readonly first: number;
  readonly last: number;
}

/** Beyond any campaign, and small enough that unit numbers are exact integers. */
export const HIGHEST_SEED = 999_999_999_999;

export const seedsIn = ({ first, last }: SeedRange): number => Math.max(0, last - first + 1);

/** Formats a range as `A..B`. Returns null if it is empty. */
export function formatSeeds(range: SeedRange): string | null {
  return seedsIn(range) === 0 ? null : `${range.first}..${range.last}`;
}

/** Returns the seed for a number: `17`, or `root/17` if a salt (`root`) is set. */
export function seedText(root: string, number: number): string {
  return root === '' ? String(number) : `${root}/${number}`;
}

/** Parses `N` (1..N) or `A..B` (inclusive). Returns null if the range is invalid or empty. */
export function parseSeeds(text: string): SeedRange | null {
  const match = /^(?:(\d{1,12})\.\.)?(\d{1,12})$/.exec(text.trim());
  if (match === null) return null;
  const last = Number(match[2]);
  const first = match[1] === undefined ? 1 : Number(match[1]);
  return last < first ? null : { first, last };
}

/**
 * The part of a range for shard `index` (1-based) of `count`: contiguous parts whose sizes differ
 * by at most one seed.
 */
export function shardOf(range: SeedRange, index: number, count: number): SeedRange {
  const base = Math.floor(seedsIn(range) / count);
  const larger = seedsIn(range) % count;
  const begin = (index - 1) * base + Math.min(index - 1, larger);
  const size = base + (index <= larger ? 1 : 0);
  return { first: range.first + begin, last: range.first + begin + size - 1 };
}
