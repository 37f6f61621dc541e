/** Parses values of flags. Errors name the flag and the expected values. */

import { availableParallelism } from 'node:os';
import { UsageError, wholeNumber } from '../../../../support/src/index.ts';
import {
  formatSeeds,
  HIGHEST_SEED,
  OPEN_SEEDS,
  parseSeeds,
  type Shard,
  seedsIn,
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
export function shardOf(seeds: string | undefined, shard = '1/1'): Shard {
  const { index, count } = parseShard(shard);
  const whole = seeds === undefined ? { first: 1, last: count * OPEN_SEEDS } : parseSeeds(seeds);
  if (whole === null) {
    throw new UsageError(
      `--seeds ${seeds}: say how many (--seeds 1000), or which, the lower first (--seeds 5001..6000); seeds go up to ${HIGHEST_SEED}.`,
    );
  }
  if (whole.last > HIGHEST_SEED) {
    const most = Math.floor(HIGHEST_SEED / OPEN_SEEDS);
    throw new UsageError(`--shard ${shard}: without --seeds, there can be at most ${most} shards.`);
  }
  if (count > seedsIn(whole)) {
    throw new UsageError(
      `--shard ${shard}: --seeds ${formatSeeds(whole)} has fewer seeds than shards, so some would test nothing.`,
    );
  }
  return { whole, index, count };
}
