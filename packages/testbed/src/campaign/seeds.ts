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

/** Part `index` (from 1) of `count` parts of a campaign's seeds. */
export interface Shard {
  readonly whole: SeedRange;
  readonly index: number;
  readonly count: number;
}

/** Without a range, each shard has this many seeds to itself, and runs as many as fit. */
export const OPEN_SEEDS = 1_000_000_000;

/** The parts are contiguous, and their sizes differ by at most one seed. */
export function seedsOfShard({ whole, index, count }: Shard): SeedRange {
  const base = Math.floor(seedsIn(whole) / count);
  const larger = seedsIn(whole) % count;
  const begin = (index - 1) * base + Math.min(index - 1, larger);
  const size = base + (index <= larger ? 1 : 0);
  return { first: whole.first + begin, last: whole.first + begin + size - 1 };
}

/** Formats ranges as `1..20,25..30`. Returns null if there are none. */
export const listSeeds = (ranges: readonly SeedRange[]): string | null =>
  ranges.length === 0 ? null : ranges.map(formatSeeds).join(',');

/** The parts of `whole` that are in none of the ranges. */
export function missingFrom(whole: SeedRange, ranges: readonly SeedRange[]): SeedRange[] {
  const missing: SeedRange[] = [];
  let next = whole.first;
  for (const { first, last } of ranges.toSorted((one, other) => one.first - other.first)) {
    if (last < first) continue;
    missing.push({ first: next, last: Math.min(first - 1, whole.last) });
    next = Math.max(next, last + 1);
  }
  return [...missing, { first: next, last: whole.last }].filter((range) => seedsIn(range) > 0);
}
