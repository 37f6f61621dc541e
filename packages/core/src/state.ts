/**
 * The complete state of a member, as plain data. The rules are functions over it, in the files
 * named after them; no other file keeps state. Arrays contain immutable records (replaced, never
 * changed), so a copy is a slice; `Log` and `Progress` copy themselves. Fields listed in TRANSIENT
 * exist within one step only and are not part of the state.
 */
import type { ApplyRound } from './applying.ts';
import type { Configuration, MemberId } from './configuration.ts';
import { EMPTY_CONFIGURATION } from './configuration.ts';
import { Log } from './log.ts';
import type {
  Entry,
  Event,
  Index,
  PeerMessage,
  Reply,
  Role,
  SnapshotChunk,
  SnapshotMetadata,
  Term,
} from './message.ts';
import type { RaftConfig } from './options.ts';
import type { Backoff, Overload, QueueSample } from './overload.ts';
import type { Offer } from './preference.ts';
import type { Progress } from './progress.ts';
import { mix, PURPOSE_REQUEST_IDS, type Seed } from './random.ts';
import type { Repair } from './repair.ts';

/**
 * A persist effect that is not answered yet. `lastIndex` is the last index that its completion
 * makes durable in the log *as it is now*: truncation lowers it.
 */
export interface OutstandingWrite {
  readonly seq: number;
  readonly issuedAt: number;
  readonly term: Term;
  readonly votedFor: MemberId;
  readonly lastIndex: Index;
}

/** A message that must not be sent before write `seq` is durable, or after the term has changed. */
export interface HeldMessage {
  readonly seq: number;
  readonly term: Term;
  readonly message: PeerMessage;
}

/**
 * A proposal in the leader's log that is not answered yet. `origin` is the member that forwarded it
 * under `id`, or 0 if it was proposed here.
 */
export interface OpenProposal {
  readonly id: number;
  readonly index: Index;
  readonly term: Term;
  readonly origin: MemberId;
}

/**
 * A read that waits at the leader for a round. `index` is 0 while it waits for the first commit of
 * the term. `origin` is as above.
 */
export interface PendingRead {
  readonly id: number;
  readonly origin: MemberId;
  readonly index: Index;
  readonly round: number;
  readonly expiresAt: number;
}

/** A read by a client of this follower that is part of ReadIndex request `request`. */
export interface ForwardedRead {
  readonly id: number;
  readonly request: number;
  readonly expiresAt: number;
}

/** A proposal forwarded to the leader under `request`. */
export interface ForwardedProposal {
  readonly id: number;
  readonly request: number;
  readonly expiresAt: number;
  /** Only for a large proposal: the latest time to which a slow transfer can extend `expiresAt`. */
  readonly limit?: number;
}

/**
 * Highest forwarded request per sender and boot, in the term that this member led last, so that a
 * duplicate is not executed twice.
 */
export interface ForwardSeen {
  readonly from: MemberId;
  readonly boot: number;
  readonly highest: number;
}

/**
 * A snapshot being received. `handedOut` bytes were passed to the store, `stored` of them are
 * durable.
 */
export interface IncomingSnapshot {
  readonly snapshot: SnapshotMetadata;
  readonly handedOut: number;
  readonly stored: number;
}

/** A leadership transfer, from its beginning until the leader of a later term is known. */
export interface Transfer {
  /** The request, or null if the leader began the transfer by itself. */
  readonly id: number | null;
  /** The term of the leader that hands over. */
  readonly term: Term;
  readonly target: MemberId;
  readonly deadline: number;
  /** The time at which TimeoutNow was last sent, or -Infinity. */
  readonly sentAt: number;
}

/** The slot of this member itself in a voter list; other slots are positions in `peers`. */
export const SELF = -1;

/**
 * Request ids of a boot are boot * REQUESTS_PER_BOOT + n, so that those of an earlier boot are not
 * mistaken for current ones.
 */
export const REQUESTS_PER_BOOT = 0x200000;

export class RaftState {
  // ---- built with
  readonly id: MemberId;
  config: RaftConfig;
  readonly seed: Seed;

  // ---- Figure 2, persistent state
  currentTerm: Term = 0;
  votedFor: MemberId = 0;
  log: Log = new Log(0, 0);
  /** The latest snapshot this member could send. */
  snapshot: SnapshotMetadata | null = null;
  /**
   * A stack of configurations, from the latest compacted one on, and the indexes of their entries.
   */
  configurations: Configuration[] = [EMPTY_CONFIGURATION];
  configurationIndexes: Index[] = [0];

  // ---- Figure 2, volatile state
  role: Role = 'follower';
  leader: MemberId = 0;
  commitIndex: Index = 0;
  lastApplied: Index = 0;
  /** Entries up to here were delivered in `commits`. */
  deliveredIndex: Index = 0;
  roleReason = 'started';

  // ---- derived from the configuration in force (tracker.ts)
  incomingVoters: readonly MemberId[] = [];
  outgoingVoters: readonly MemberId[] = [];
  /** A leader's followers, sorted by id; empty for other roles. */
  peers: Progress[] = [];
  incomingSlots: readonly number[] = [];
  outgoingSlots: readonly number[] = [];
  /** A voter in some configuration from the latest committed one onward (dissertation 4.2.2). */
  electable = false;

  // ---- durability (durability.ts)
  issuedSeq = 0;
  persistedSeq = 0;
  durableTerm: Term = 0;
  durableVotedFor: MemberId = 0;
  durableIndex: Index = 0;
  outstanding: OutstandingWrite[] = [];
  held: HeldMessage[] = [];
  diskFull = false;
  /** The reaction to a slow disk is not repeated before this time. */
  diskCheckAt: number = -Infinity;
  stopped = false;
  /** The index up to which entries that were once durable are missing, or 0. */
  repairUntil: Index = 0;
  repair: Repair | null = null;

  // ---- time (milliseconds of this member's clock)
  now: number;
  electionTimeout = 0;
  electionDeadline: number = Infinity;
  /** Number of timeouts drawn so far. */
  drawOrdinal = 0;
  /**
   * Consecutive election timeouts without a leader, by which the effect of priorities decreases.
   */
  leaderlessTimeouts = 0;
  lastLeaderContact: number = -Infinity;
  /** Leases: promises made before the last boot may still support a lease. */
  refuseVotesUntil: number = -Infinity;
  heartbeatDeadline: number = Infinity;

  // ---- candidate
  votesGranted: MemberId[] = [];

  // ---- follower
  /** The highest round answered to the current leader. */
  echoedRound = 0;
  /** The log is known to equal the leader's up to here, in this term. */
  matchedIndex: Index = 0;
  incoming: IncomingSnapshot | null = null;
  applyRound: ApplyRound | null = null;

  // ---- leader
  /** The index of this term's no-op. */
  termStartIndex: Index = 0;
  round = 0;
  confirmedRound = 0;
  leaseSurrendered = false;
  uncommittedBytes = 0;
  aboveHighWater = false;
  transfer: Transfer | null = null;
  /** When the leader next looks for a preferred voter (preference.ts). */
  nextPreferenceAt = 0;
  offers: Offer[] = [];
  /** Where the log ended at the leader's latest heartbeat. */
  lastIndexAtBeat: Index = 0;
  snapshotRequested = false;
  /** Size of the log in bytes after the last compaction. */
  compactedBytes = 0;

  // ---- overload (overload.ts). These fields are not initialized until they are needed, because
  // the hashes of stored runs cover every field that exists.
  declare overload?: Overload | undefined;
  declare queueSample?: QueueSample | undefined;
  declare backoff?: Backoff;

  // ---- open outcomes
  proposals: OpenProposal[] = [];
  proposalsHead = 0;
  /** The joint change whose last entry is not appended yet. */
  jointChange: OpenProposal | null = null;
  pendingReads: PendingRead[] = [];
  /** The last term that this member led since its boot, or 0. */
  ledTerm: Term = 0;
  forwardSeen: ForwardSeen[] = [];
  /**
   * The proposals that count as seen, but still wait in the driver. The field is absent until it is
   * needed, since the hashes of stored runs cover all fields.
   */
  declare forwardQueued?: { readonly from: MemberId; readonly id: number }[];
  forwardedReads: ForwardedRead[] = [];
  forwardedProposals: ForwardedProposal[] = [];
  /** The term in which the open forwarded requests were sent. */
  forwardTerm: Term = 0;
  forwardLeader: MemberId = 0;
  nextRequest: number;
  /** The latest ReadIndex request that is waiting for its reply, or 0. */
  readRequest: number;
  readRetryAt: number = Infinity;

  // ---- TRANSIENT: one step only
  hardStateDirty = false;
  appendedFrom: Index = 0;
  truncatedFrom: Index = 0;
  installing: SnapshotMetadata | null = null;
  /** The value of `Persist.repairUntil`, if a repair begins or ends. */
  repairWrite: Index | null = null;
  commitCheckDue = false;
  outMessages: PeerMessage[] | null = null;
  outReplies: Reply[] | null = null;
  outEvents: Event[] | null = null;
  outChunk: SnapshotChunk | null = null;
  outCommits: readonly Entry[] | null = null;
  beforeTerm: Term = 0;
  beforeVotedFor: MemberId = 0;
  beforeCommitIndex: Index = 0;

  constructor(id: MemberId, config: RaftConfig, seed: Seed, now: number) {
    this.id = id;
    this.config = config;
    this.seed = seed;
    this.now = now;
    // With an initialiser V8 would take it for a small integer, and recompile the core later.
    this.readRequest = 0;
    this.nextRequest = (mix(seed, PURPOSE_REQUEST_IDS, 0) >>> 1) * REQUESTS_PER_BOOT + 1;
  }
}

/** Fields that are used within one step and have their initial value between steps. */
export const TRANSIENT: ReadonlySet<string> = new Set([
  'hardStateDirty',
  'appendedFrom',
  'truncatedFrom',
  'installing',
  'repairWrite',
  'commitCheckDue',
  'outMessages',
  'outReplies',
  'outEvents',
  'outChunk',
  'outCommits',
  'beforeTerm',
  'beforeVotedFor',
  'beforeCommitIndex',
]);
