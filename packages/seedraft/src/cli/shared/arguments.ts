/** Parses values of flags. Errors name the flag and the expected values. */

import { availableParallelism } from 'node:os';
import { UsageError, wholeNumber } from '../../../../support/src/index.ts';
import {
  formatSeeds,
  HIGHEST_SEED,
  parseSeeds,
  type SeedRange,
  seedsIn,
  shardOf,
} from '../../../../testbed/src/index.ts';

export function parseWorkers(text: string | undefined): number {
  return text === undefined ? availableParallelism() : wholeNumber('--workers', text, 1, 256);
}

function parseShard(text: string): { index: number; count: number } {
  const match = /^(\d{1,9})\/(\d{1,9})$/.exec(text.trim());
  const index = Number(match?.[1]);
  const count = Number(match?.[2]);
  if (match === null || index < 1 || index > count) {
    throw new UsageError(`--shard ${text}: give i/n with 1 <= i <= n, such as 2/8.`);
  }
  return { index, count };
}

/** The seeds to run; without --seeds, as many as the time allows. */
export function seedRange(seeds: string | undefined, shard: string | undefined): SeedRange {
  if (seeds === undefined) {
    if (shard !== undefined) {
      throw new UsageError('--shard splits a seed range: give --seeds too.');
    }
    return { first: 1, last: HIGHEST_SEED };
  }
  const range = parseSeeds(seeds);
  if (range === null) {
    throw new UsageError(
      `--seeds ${seeds}: say how many (--seeds 1000), or which, the lower first (--seeds 5001..6000); seeds go up to ${HIGHEST_SEED}.`,
    );
  }
  if (shard === undefined) return range;
  const { index, count } = parseShard(shard);
  if (count > seedsIn(range)) {
    throw new UsageError(
      `--shard ${shard}: --seeds ${formatSeeds(range)} has fewer seeds than shards, so some would test nothing.`,
    );
  }
  return shardOf(range, index, count);
}
