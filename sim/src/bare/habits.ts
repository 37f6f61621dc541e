/**
 * Drivers differ in much that the core's contract leaves open. Each cluster draws how its driver
 * behaves, so that the core relies on none of it.
 */

import type { RaftConfig } from '../../../packages/core/src/index.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';

export interface Habits {
  /** What a member's clock shows at the start. */
  readonly origins: readonly Micros[];
  /** The longest time that the state machine needs for the entries of one step. */
  readonly applyDelay: Micros;
  /** A request takes the first of these ids that no open request of its member has. */
  readonly ids: readonly number[];
  /** The chance, in ppm, that a chunk cannot be read, or that a received snapshot is damaged. */
  readonly snapshotFailures: number;
  /** Whether only the newest snapshot can be sent. */
  readonly dropsOldSnapshots: boolean;
  /** The last phase has no load, no load and wholly compacted logs, or steady writes. */
  readonly end: 'at rest' | 'compacted' | 'steady';
}

const SECOND = 1_000_000;
/** Clocks stay below 0, pass it, or pass 2^32 ms. */
const ORIGINS = [-3_600 * SECOND, -3 * SECOND, 0, 0x1_0000_0000 * 1_000 - 3 * SECOND];
const ENDS = ['at rest', 'compacted', 'steady', 'steady', 'steady'] as const;

export const drawHabits = (draw: Draw, raft: RaftConfig): Habits => ({
  origins: draw.pick('origins', [[0], ORIGINS.slice(0, 1), ORIGINS]),
  applyDelay: draw.pick('apply', [0, 0, 2_000, 40_000]),
  ids: draw.pick('ids', [[], [0, -1, Number.MAX_SAFE_INTEGER]]),
  snapshotFailures: draw.pick('failures', [0, 200_000]),
  dropsOldSnapshots: draw.chance('drops', 500_000),
  end: draw.pick('end', bearsLoad(raft) ? ENDS : ENDS.slice(0, 2)),
});

/** With other settings a leader need not stay, or a follower cannot keep up with steady writes. */
const bearsLoad = ({ preVote, checkQuorum, maxAppendEntries }: RaftConfig): boolean =>
  preVote && checkQuorum && maxAppendEntries >= 100;
