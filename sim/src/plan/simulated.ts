/**
 * The settings of a simulated member whose scenario says nothing. They are production's, except for
 * the sizes and times named here, which a short run would never reach.
 */
import {
  PRODUCTION,
  type ReplicaSettings,
  timeoutsFor,
} from '../../../packages/replica/src/index.ts';

export const SMALLER = {
  raft: { ...timeoutsFor(150), heartbeatInterval: 50 },
  // With a longer stored log, no absence of a follower would be long enough for a snapshot.
  snapshot: { everyEntries: 1_000, keep: 100, storedBytes: 1_000 },
  rows: {
    batchBytes: 3072,
    batchAfter: 200,
    mostBytes: 8192,
    cacheBytes: 4096,
    pageRows: 10,
    fewestPrefetched: 1,
    slowCheckBytes: 8192,
  },
  raiseLevelAfter: 300,
} as const;

export const SIMULATED: ReplicaSettings = {
  ...PRODUCTION,
  raft: { ...PRODUCTION.raft, ...SMALLER.raft },
  snapshot: { ...PRODUCTION.snapshot, ...SMALLER.snapshot },
  rows: { ...PRODUCTION.rows, ...SMALLER.rows },
  raiseLevelAfter: SMALLER.raiseLevelAfter,
};

const MIB = 1024 * 1024;

/** The limits that a real member derives from its memory, here for a small host. */
export const SIMULATED_HOST = {
  maxStateBytes: 256 * MIB,
  maxHeapBytes: 256 * MIB,
  capacity: { bytes: 512 * MIB, heapBytes: 512 * MIB },
} as const;
