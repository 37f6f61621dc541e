/**
 * The settings of a member for which its user has chosen nothing. Both drivers begin with these:
 * the node adds what depends on its host's memory, and the simulator makes some sizes and times
 * smaller (sim/src/plan/simulated.ts).
 */
import { defaultConfig, type RaftConfig } from '../../../core/src/index.ts';

export interface SnapshotPolicy {
  /** Takes a snapshot after this many applied entries, or bytes of log, since the last one. */
  readonly everyEntries: number;
  readonly everyBytes: number;
  /**
   * If the state is larger than `everyBytes`, the next snapshot waits until the log has grown by
   * the size of the state, but at most by this many bytes, since a start must apply them again.
   */
  readonly mostBytes: number;
  /** Entries kept in the log before the snapshot, for followers that are slightly behind. */
  readonly keep: number;
  /** Limits the kept entries to this many bytes. */
  readonly keepBytes: number;
  /**
   * While a follower receives a snapshot, the log after it stays on the leader's disk, at most this
   * many bytes of entries, and is sent from there. Otherwise a follower could never catch up with a
   * large state while clients write.
   */
  readonly storedBytes: number;
}

export interface RowsPolicy {
  /**
   * A batch is written when the unwritten rows reach `batchBytes`, or `batchAfter` ms after the
   * first change.
   */
  readonly batchBytes: number;
  readonly batchAfter: number;
  /**
   * Applying pauses when the unwritten rows reach this size while a batch is being written. It also
   * pauses when one input has added twice `batchBytes`.
   */
  readonly mostBytes: number;
  readonly cacheBytes: number;
  /** The maximum number of rows read at once. */
  readonly pageRows: number;
  /** The fewest rows worth prefetching. Fewer are read faster than another thread can be asked. */
  readonly fewestPrefetched: number;
  /**
   * The slow check goes on at full speed once this much was written since it began, because no
   * overwritten value is freed while its view is open.
   */
  readonly slowCheckBytes: number;
}

export interface ReplicaSettings {
  readonly raft: RaftConfig;
  readonly snapshot: SnapshotPolicy;
  readonly rows: RowsPolicy;
  /** Above this number of open requests, new ones are refused (`OVERLOADED`). */
  readonly maxOpenRequests: number;
  /** How long all members must have supported a level above the floor before it is raised, in ms. */
  readonly raiseLevelAfter: number;
  /** How long a planned handover waits for running effects, in ms. */
  readonly effectGrace: number;
}

const MIB = 1024 * 1024;

export const PRODUCTION: ReplicaSettings = Object.freeze({
  // Some clients cannot contact the leader themselves: those of other protocols, and those that
  // cannot reach it.
  raft: Object.freeze({ ...defaultConfig, forwardProposals: true }),
  snapshot: Object.freeze({
    everyEntries: 200_000,
    everyBytes: 16 * MIB,
    mostBytes: 64 * MIB,
    keep: 1000,
    keepBytes: 4 * MIB,
    storedBytes: 256 * MIB,
  }),
  rows: Object.freeze({
    // Larger ones would keep the member busy for more than some tens of milliseconds.
    batchBytes: MIB,
    batchAfter: 1000,
    mostBytes: 32 * MIB,
    cacheBytes: 128 * MIB,
    pageRows: 512,
    fewestPrefetched: 12,
    slowCheckBytes: 256 * MIB,
  }),
  maxOpenRequests: 65_536,
  raiseLevelAfter: 600_000,
  effectGrace: 5000,
});

/** The timeouts that follow from the shortest election timeout, in production's proportions. */
export function timeoutsFor(
  electionTimeout: number,
): Pick<RaftConfig, 'electionTimeoutMin' | 'electionTimeoutMax' | 'transferTimeout'> {
  return {
    electionTimeoutMin: electionTimeout,
    electionTimeoutMax: 2 * electionTimeout,
    transferTimeout: 2 * electionTimeout,
  };
}
