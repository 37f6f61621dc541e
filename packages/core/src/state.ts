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
  /** When the last new chunk arrived. */
  readonly receivedAt: number;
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
  /** The voters that have declined, if any voter may take over. Null if only `target` may. */
  readonly declined: readonly MemberId[] | null;
}

/** The slot of this member itself in a voter list; other slots are positions in `peers`. */
export const SELF = -1;

/**
 * Request ids of a boot are boot * REQUESTS_PER_BOOT + n, so that those of an earlier boot are not
 * mistaken for current ones.
 */
export const REQUESTS_PER_BOOT = 0x200000;

/**
 * Each heading names the file whose rules the fields belong to. A start (recovery.ts) and a change
 * of role (role.ts) also set fields of other files. The object is flat, since `forkState` copies
 * one level. Times are milliseconds of this member's clock.
 */
export class RaftState {
  // ---- raft.ts: what the driver has told this member
  readonly id: MemberId;
  config: RaftConfig;
  readonly seed: Seed;
  now: number;
  /** Figure 2, volatile state. */
  lastApplied: Index = 0;
  /** See `Fitness`. */
  isStateFit = true;
  isBusy = false;

  // ---- role.ts: the term, the role, and the election timer
  /** Figure 2, persistent state. */
  currentTerm: Term = 0;
  /** Figure 2, persistent state. */
  votedFor: MemberId = 0;
  role: Role = 'follower';
  roleReason = 'started';
  leader: MemberId = 0;
  lastLeaderContact: number = -Infinity;
  /** The last term that this member led since its boot, or 0. */
  ledTerm: Term = 0;
  /** At a leader, the index of this term's no-op. */
  termStartIndex: Index = 0;
  electionTimeout = 0;
  electionDeadline: number = Infinity;
  /** Number of timeouts drawn so far. */
  drawOrdinal = 0;

  // ---- election.ts: asking for votes, and granting them
  votesGranted: MemberId[] = [];
  /**
   * Consecutive election timeouts without a leader, by which the effect of priorities decreases.
   */
  leaderlessTimeouts = 0;
  /** Promises made before the last boot may still support a lease. */
  refuseVotesUntil: number = -Infinity;

  // ---- append.ts: the log, and a leader's queue of uncommitted entries
  /** Figure 2, persistent state. */
  log: Log = new Log(0, 0);
  uncommittedBytes = 0;
  aboveHighWater = false;

  // ---- replication.ts: what a follower has told its leader
  /** The log is known to equal the leader's up to here, in this term. */
  matchedIndex: Index = 0;
  /** The highest round answered to the current leader. */
  echoedRound = 0;

  // ---- heartbeat.ts: a leader's timer
  heartbeatDeadline: number = Infinity;

  // ---- commit.ts: committed entries
  /** Figure 2, volatile state. */
  commitIndex: Index = 0;
  /** Entries up to here were delivered in `commits`. */
  deliveredIndex: Index = 0;

  // ---- durability.ts: writes, and the messages that wait for them
  issuedSeq = 0;
  persistedSeq = 0;
  durableTerm: Term = 0;
  durableVotedFor: MemberId = 0;
  durableIndex: Index = 0;
  outstanding: OutstandingWrite[] = [];
  held: HeldMessage[] = [];
  diskFull = false;
  stopped = false;

  // ---- repair.ts: a log that has lost entries
  /** The index up to which entries that were once durable are missing, or 0. */
  repairUntil: Index = 0;
  repair: Repair | null = null;

  // ---- tracker.ts: configurations, and what follows from the one in force
  /**
   * A stack of configurations, from the latest compacted one on, and the indexes of their entries.
   */
  configurations: Configuration[] = [EMPTY_CONFIGURATION];
  configurationIndexes: Index[] = [0];
  incomingVoters: readonly MemberId[] = [];
  outgoingVoters: readonly MemberId[] = [];
  /**
   * A leader's followers, sorted by id, each with the nextIndex and matchIndex of Figure 2. Other
   * roles have none.
   */
  peers: Progress[] = [];
  incomingSlots: readonly number[] = [];
  outgoingSlots: readonly number[] = [];
  /** A voter in some configuration from the latest committed one onward (dissertation 4.2.2). */
  electable = false;

  // ---- membership.ts: a change of members
  /** The joint change whose last entry is not appended yet. */
  jointChange: OpenProposal | null = null;

  // ---- applying.ts: whether this member's state machine keeps up
  applyRound: ApplyRound | null = null;

  // ---- snapshot.ts: snapshots and compaction
  /** The latest snapshot this member could send. */
  snapshot: SnapshotMetadata | null = null;
  incoming: IncomingSnapshot | null = null;
  snapshotRequested = false;
  /** Size of the log in bytes after the last compaction. */
  compactedBytes = 0;

  // ---- proposal.ts: proposals that have no outcome yet
  proposals: OpenProposal[] = [];
  proposalsHead = 0;
  forwardSeen: ForwardSeen[] = [];
  /** The forwarded proposals that count as seen, but still wait in the leader's driver. */
  forwardQueued: { readonly from: MemberId; readonly id: number }[] = [];
  forwardedProposals: ForwardedProposal[] = [];

  // ---- proposal.ts and read.ts: a follower's requests to its leader
  /** The term in which the open forwarded requests were sent. */
  forwardTerm: Term = 0;
  forwardLeader: MemberId = 0;
  nextRequest: number;

  // ---- read.ts: reads, and the rounds that confirm a leader
  round = 0;
  confirmedRound = 0;
  pendingReads: PendingRead[] = [];
  forwardedReads: ForwardedRead[] = [];
  /** The latest ReadIndex request that is waiting for its reply, or 0. */
  readRequest: number;
  readRetryAt: number = Infinity;

  // ---- transfer.ts: handing leadership over
  transfer: Transfer | null = null;
  leaseSurrendered = false;
  /** The reaction to a slow disk is not repeated before this time. */
  diskCheckAt: number = -Infinity;
  /** A leader whose state is unfit does not offer the lead again before this time. */
  unfitOfferAt: number = -Infinity;

  // ---- preference.ts: voters with a higher priority
  /** When the leader next looks for a preferred voter. */
  nextPreferenceAt = 0;
  /** When this leader last put off a handover to a preferred voter, because it was busy. */
  deferredOfferAt: number = -Infinity;
  offers: Offer[] = [];
  /** Where the log ended at the leader's latest heartbeat. */
  lastIndexAtBeat: Index = 0;

  // ---- overload.ts: a leader on slow links
  overload: Overload | null = null;
  queueSample: QueueSample | null = null;
  backoff: Backoff | null = null;

  // ---- outbox.ts: what one step collects for its effects (TRANSIENT)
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
