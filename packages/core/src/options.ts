/**
 * The options of a core: settings (RaftConfig), recovered state (Recovered), and a recorded seed.
 */
import type { Configuration, MemberId } from './configuration.ts';
import type { Entry, HardState, Index, SnapshotMetadata } from './message.ts';

/**
 * Settings. Times are integer milliseconds of the member's own clock, sizes are bytes.
 * `defaultConfig` contains safe values.
 */
export interface RaftConfig {
  /**
   * A timeout is drawn once per wait, uniformly from [min, max]. With PreVote and CheckQuorum, the
   * followers of a leader take turns in that range instead, the first just after min.
   */
  readonly electionTimeoutMin: number;
  readonly electionTimeoutMax: number;
  readonly heartbeatInterval: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  /**
   * Opt-in. A lease lasts for as long as a majority has promised to vote for nobody else, each
   * member by its own settings (lease.ts).
   */
  readonly leaseReads: boolean;
  /** Assumed limit of the relative rate error of any member's clock: 0.001 = 1000 ppm. */
  readonly clockDriftBound: number;
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
  readonly maxAppendEntries: number;
  readonly maxAppendBytes: number;
  readonly maxEntryBytes: number;
  /** Proposals are refused above this many uncommitted bytes (one proposal is always accepted). */
  readonly maxUncommittedBytes: number;
  /**
   * Limit for the uncompacted part of the log in memory. A log that is at most half full accepts
   * any command up to `maxEntryBytes`.
   */
  readonly maxLogBytes: number;
  readonly snapshotChunkBytes: number;
  /**
   * Promote learners that have caught up, except for those that were demoted at feature level 2.
   */
  readonly autoPromote: boolean;
  readonly forwardProposals: boolean;
  readonly maxForwardHops: number;
  readonly transferTimeout: number;
}

/** The settings that can change while a member runs (`Resize`). */
export type Limits = Pick<
  RaftConfig,
  | 'maxInflightMessages'
  | 'maxInflightBytes'
  | 'maxAppendEntries'
  | 'maxAppendBytes'
  | 'maxEntryBytes'
  | 'maxUncommittedBytes'
  | 'maxLogBytes'
  | 'snapshotChunkBytes'
>;

/**
 * The durable state from which a member starts. A new member has term 0, vote 0, no entries, and
 * the bootstrap configuration.
 */
export interface Recovered {
  readonly hardState: HardState;
  /**
   * The snapshot that replaces everything up to its lastIncludedIndex. If null, the log starts at
   * 1, with `configuration`.
   */
  readonly snapshot: SnapshotMetadata | null;
  /**
   * Contiguous, from lastIncludedIndex + 1 (or earlier, if entries before the snapshot's end were
   * kept).
   */
  readonly entries: readonly Entry[];
  /**
   * The bootstrap configuration (index 0); without members for a member that joins. Ignored if
   * `snapshot` is set.
   */
  readonly configuration: Configuration;
  /**
   * The state machine already contains everything up to here (= the snapshot's lastIncludedIndex,
   * or 0).
   */
  readonly applied: Index;
  /**
   * Set while entries known to have been durable are missing (the store reports "damaged"): no vote
   * and no acknowledgement until a leader has restored the log up to both this index and its
   * commitIndex. 0 otherwise. Only `Persist.repairUntil` ends a repair.
   */
  readonly repairUntil: Index;
  /**
   * Milliseconds for which earlier boots may have promised to vote for nobody else: the longest
   * electionTimeoutMin that they had with leases. Default: the promise that this boot would make.
   */
  readonly promised?: number;
}

export interface RaftOptions {
  readonly id: MemberId;
  readonly config: RaftConfig;
  readonly recovered: Recovered;
  /** Four 32-bit words, new for each boot, recorded by the driver. */
  readonly seed: readonly [number, number, number, number];
  /** The member's clock at start, integer milliseconds. */
  readonly at: number;
}

/** Safe on a local network with an ordinary disk. */
export const defaultConfig: RaftConfig = Object.freeze({
  electionTimeoutMin: 1000,
  electionTimeoutMax: 2000,
  heartbeatInterval: 200,
  preVote: true,
  checkQuorum: true,
  leaseReads: false,
  clockDriftBound: 0.001,
  maxInflightMessages: 64,
  maxInflightBytes: 8 * 1024 * 1024,
  maxAppendEntries: 1024,
  maxAppendBytes: 1024 * 1024,
  maxEntryBytes: 4 * 1024 * 1024,
  maxUncommittedBytes: 32 * 1024 * 1024,
  maxLogBytes: 64 * 1024 * 1024,
  snapshotChunkBytes: 256 * 1024,
  autoPromote: false,
  forwardProposals: false,
  maxForwardHops: 1,
  transferTimeout: 2000,
});

/**
 * The minimum supported bandwidth, in bytes per millisecond (128 kbit/s). A partly received message
 * counts as a sign of life only at this rate or more, so a slower sender cannot keep others
 * waiting.
 */
export const MIN_BANDWIDTH = 16;

/**
 * The time in milliseconds for which a client's request may wait for another member before it is
 * answered anyway.
 */
export function requestTimeout(config: RaftConfig): number {
  return 2 * config.electionTimeoutMax;
}

/** Settings that must be integers of at least 1. */
const POSITIVE_INTEGERS = [
  'electionTimeoutMin',
  'electionTimeoutMax',
  'heartbeatInterval',
  'maxInflightMessages',
  'maxInflightBytes',
  'maxAppendEntries',
  'maxAppendBytes',
  'maxEntryBytes',
  'maxUncommittedBytes',
  'maxLogBytes',
  'snapshotChunkBytes',
  'maxForwardHops',
  'transferTimeout',
] as const;

/** Validates the settings. Returns one message for each error. */
export function validateConfig(config: RaftConfig): string[] {
  const errors: string[] = [];
  for (const knob of POSITIVE_INTEGERS) {
    if (!Number.isSafeInteger(config[knob]) || config[knob] < 1) {
      errors.push(`${knob} must be an integer of at least 1, not ${config[knob]}.`);
    }
  }
  if (config.electionTimeoutMax < config.electionTimeoutMin) {
    errors.push('electionTimeoutMax must not be less than electionTimeoutMin.');
  }
  if (config.heartbeatInterval >= config.electionTimeoutMin) {
    errors.push(
      'heartbeatInterval must be less than electionTimeoutMin, or followers would start an election between two heartbeats.',
    );
  }
  if (!(config.clockDriftBound >= 0 && config.clockDriftBound < 1)) {
    errors.push('clockDriftBound must be at least 0 and less than 1.');
  }
  if (config.leaseReads && !config.checkQuorum) {
    errors.push(
      'leaseReads needs checkQuorum, since voters could otherwise elect a new leader while the lease lasts. Set checkQuorum to true, or leaseReads to false.',
    );
  }
  return errors;
}

/**
 * Refuses, with a TypeError, settings that are incomplete or leave no election timeout to draw.
 * Others that `validateConfig` names are left to the driver: tests and single members can use them.
 */
export function assertUsable(config: RaftConfig): void {
  const isComplete = POSITIVE_INTEGERS.every((knob) => typeof config?.[knob] === 'number');
  if (isComplete && config.electionTimeoutMin <= config.electionTimeoutMax) return;
  const errors = validateConfig(config ?? ({} as RaftConfig)).join(' ');
  throw new TypeError(isComplete ? errors : `${errors} Raft.create has defaults for all settings.`);
}
