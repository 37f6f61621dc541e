/**
 * Inputs and outputs of the core. This file contains only types; the rules are in the files named
 * after them. The whole life of a member is a list of `Message`s, which can be logged, replayed and
 * hashed. Every message has `at`, the member's own monotonic clock in integer milliseconds, read by
 * the driver immediately before the step; it never decreases. Objects passed in or out are
 * immutable: the core, the network and the store share entries and payloads by reference.
 */
import type { Configuration, MemberChange, MemberId } from './configuration.ts';
import type { Limits } from './options.ts';
import type { RefusalCode } from './refusal.ts';

export type { RefusalCode };

/** A log position, 1-based; 0 is "before the first entry". A safe integer. */
export type Index = number;
/** An election term; 0 before the first election. A safe integer. */
export type Term = number;

/**
 * One log entry. `command` contains opaque bytes; `noop` starts a term; `configuration` contains
 * the membership that is in force from this index on. `checksum` is the proposer's end-to-end
 * CRC32C of `data`: the core only passes it on, the store and the replica verify it.
 */
export interface Entry {
  readonly index: Index;
  readonly term: Term;
  readonly kind: 'command' | 'noop' | 'configuration';
  /** The command's bytes; empty for the other kinds. */
  readonly data: Uint8Array;
  readonly checksum: number;
  /** Set exactly when `kind` is `configuration`. */
  readonly configuration: Configuration | null;
}

/** The persistent state of Figure 2 without the log. */
export interface HardState {
  readonly term: Term;
  /** The member that got this member's vote in the term, or 0. */
  readonly votedFor: MemberId;
}

/**
 * Describes a snapshot (Figure 13), without its bytes. `configuration` is the one at
 * lastIncludedIndex.
 */
export interface SnapshotMetadata {
  /**
   * Identifies the exact bytes: two snapshots with the same id are byte-identical, so a transfer
   * can be resumed by another leader.
   */
  readonly id: string;
  readonly lastIncludedIndex: Index;
  readonly lastIncludedTerm: Term;
  readonly configuration: Configuration;
  /** The index of the entry that contains `configuration` (0 for the bootstrap configuration). */
  readonly configurationIndex: Index;
  /** Total size in bytes. */
  readonly size: number;
  /** CRC32C of all bytes. */
  readonly checksum: number;
}

// --- peer to peer

interface Rpc {
  readonly from: MemberId;
  readonly to: MemberId;
  /** The sender's currentTerm (for PreVote: the term it would campaign in). */
  readonly term: Term;
}
/** Messages by which a leader replicates its log. */
interface Feed extends Rpc {
  /**
   * Set while the receiver lacks entries up to here that it acknowledged in this term: its disk was
   * rolled back to an older state, which it cannot detect by itself.
   */
  readonly repairUntil?: Index;
}
/**
 * Figure 2. `transfer` is set if TimeoutNow caused the election: then vote stickiness does not
 * apply (dissertation 3.10, 4.2.3).
 */
export interface RequestVote extends Rpc {
  readonly type: 'RequestVote';
  readonly lastLogIndex: Index;
  readonly lastLogTerm: Term;
  readonly transfer: boolean;
}
export interface RequestVoteReply extends Rpc {
  readonly type: 'RequestVoteReply';
  readonly voteGranted: boolean;
}
/** Dissertation 9.6: would you vote for me in `term`? Changes nothing durable on either side. */
export interface PreVote extends Rpc {
  readonly type: 'PreVote';
  readonly lastLogIndex: Index;
  readonly lastLogTerm: Term;
}
/** `term` is the requested term if the vote is granted, and the sender's currentTerm if not. */
export interface PreVoteReply extends Rpc {
  readonly type: 'PreVoteReply';
  readonly voteGranted: boolean;
}
/**
 * Figure 2; without entries it is a heartbeat. `round` is the leader's counter for ReadIndex and
 * CheckQuorum; the reply repeats it.
 */
export interface AppendEntries extends Feed {
  readonly type: 'AppendEntries';
  readonly prevLogIndex: Index;
  readonly prevLogTerm: Term;
  readonly entries: readonly Entry[];
  readonly leaderCommit: Index;
  readonly round: number;
  /**
   * Not for the wire: the driver first reads prevLogTerm and the entries after prevLogIndex from
   * the disk, since the log in memory begins later.
   */
  readonly stored?: true;
}
/**
 * `matchIndex`: on success, the last index known to be durable here and identical to the leader's.
 * In a refusal, `conflictIndex`/`conflictTerm` tell the leader where to continue (section 5.3's
 * optimisation): the last index here, before the refused one, whose term is at most prevLogTerm,
 * and its term. A member under repair refuses even entries that it appends; conflictIndex is then
 * its last appended index, and not before rejectedIndex.
 */
export interface AppendEntriesReply extends Rpc {
  readonly type: 'AppendEntriesReply';
  readonly success: boolean;
  readonly matchIndex: Index;
  /** The refused prevLogIndex, by which a late refusal is recognised; 0 on success. */
  readonly rejectedIndex: Index;
  readonly conflictIndex: Index;
  readonly conflictTerm: Term;
  readonly round: number;
  /** The follower's own lastIndex, for catch-up rounds and status. */
  readonly lastIndex: Index;
  /**
   * Milliseconds of true time, counted from the arrival of the request, for which this member votes
   * for nobody else. It is computed from the member's own settings, and its clock drift is already
   * subtracted. It is 0 if there is no promise.
   */
  readonly promise: number;
}
/**
 * Figure 13. The core emits it with `data` null; the replica fills in bytes [offset, offset +
 * length) of the snapshot from the store.
 */
export interface InstallSnapshot extends Feed {
  readonly type: 'InstallSnapshot';
  readonly snapshot: SnapshotMetadata;
  readonly offset: number;
  readonly length: number;
  readonly data: Uint8Array | null;
  readonly round: number;
}
/**
 * `offset`: the number of leading bytes of `snapshotId` that are durable here; the leader continues
 * from it. `installed` once the snapshot is durable and in force.
 */
export interface InstallSnapshotReply extends Rpc {
  readonly type: 'InstallSnapshotReply';
  readonly snapshotId: string;
  readonly offset: number;
  readonly installed: boolean;
  /** lastIncludedIndex once installed (or already covered): the follower's new matchIndex. */
  readonly matchIndex: Index;
  readonly round: number;
}
/** Dissertation 3.10: start an election immediately. */
export interface TimeoutNow extends Rpc {
  readonly type: 'TimeoutNow';
}
/**
 * Refuses a TimeoutNow with the reason, so that the leader does not have to wait for its deadline.
 */
export interface TimeoutNowReply extends Rpc {
  readonly type: 'TimeoutNowReply';
  readonly reason: RefusalCode;
}
/**
 * A follower or learner asks for a read index (dissertation 6.4); `id` is the sender's own counter.
 */
export interface ReadIndex extends Rpc {
  readonly type: 'ReadIndex';
  readonly id: number;
}
/** `index` is 0 in a refusal. */
export interface ReadIndexReply extends Rpc {
  readonly type: 'ReadIndexReply';
  readonly id: number;
  readonly index: Index;
  readonly refusal: RefusalCode | null;
}
/** A proposal forwarded to the leader; `hops` limits cycles of outdated leader hints. */
export interface ForwardProposal extends Rpc {
  readonly type: 'ForwardProposal';
  readonly id: number;
  readonly data: Uint8Array;
  readonly checksum: number;
  readonly hops: number;
  /** Never sent: the receiving driver sets it to have the proposal rejected. */
  readonly refusal?: RefusalCode;
  /**
   * @internal Never sent: the ids of the sender's proposals that the receiving driver has queued,
   * in the order of their arrival. Each is then accepted once, in any order.
   */
  readonly queued?: readonly number[];
}
export interface ForwardProposalReply extends Rpc {
  readonly type: 'ForwardProposalReply';
  readonly id: number;
  readonly outcome: ProposalOutcome;
}

/**
 * Tells the sender of a large message that its bytes are still arriving, at `rate` bytes per
 * millisecond. It acknowledges no log entries.
 */
export interface Receipt extends Rpc {
  readonly type: 'Receipt';
  readonly rate: number;
}

export type PeerMessage =
  | RequestVote
  | RequestVoteReply
  | PreVote
  | PreVoteReply
  | AppendEntries
  | AppendEntriesReply
  | InstallSnapshot
  | InstallSnapshotReply
  | TimeoutNow
  | TimeoutNowReply
  | ReadIndex
  | ReadIndexReply
  | ForwardProposal
  | ForwardProposalReply
  | Receipt;

// --- into the core

interface Local {
  /** The member's own monotonic clock, integer milliseconds, never decreasing. */
  readonly at: number;
}
/** A peer's message arrived. For InstallSnapshot `rpc.data` is non-null here. */
export interface Receive extends Local {
  readonly type: 'Receive';
  readonly rpc: PeerMessage;
}
/**
 * Optional, for slow links: an unfinished message of member `from` has grown by `rate` bytes per
 * millisecond. Report it about twice per heartbeat interval. A rate below 16 is ignored.
 */
export interface Arriving extends Local {
  readonly type: 'Arriving';
  readonly from: MemberId;
  readonly rate: number;
  /**
   * The term in which the message began to arrive, if `from` was the leader then. It lets a
   * follower accept that leader again when a stalled transfer resumes.
   */
  readonly ledTerm?: Term;
}
/** Time passed. Due when `raft.deadline <= at`; harmless earlier. */
export interface Tick extends Local {
  readonly type: 'Tick';
}
/**
 * One opaque command to replicate. `id` is chosen by the driver, unique in this boot, > 0; exactly
 * one final `Reply` has it.
 */
export interface Proposal {
  readonly id: number;
  readonly data: Uint8Array;
  /** Copied into the entry, for the driver to verify. Default 0. */
  readonly checksum?: number;
  /**
   * A positive number that stands for the sender. An overloaded leader admits the senders that it
   * has refused in turn. Default 0, which all unknown senders share.
   */
  readonly client?: number | undefined;
}
/** Commands to replicate, appended in order in one step. Each has its own result. */
export interface Propose extends Local {
  readonly type: 'Propose';
  readonly proposals: readonly Proposal[];
}
/**
 * Requests an index that, once applied, makes a local read linearizable. `lease` only if configured
 * (dissertation 6.4.1).
 */
export interface Read extends Local {
  readonly type: 'Read';
  readonly id: number;
  readonly mode: 'readIndex' | 'lease';
}
/** Changes the configuration (dissertation ch. 4). Empty `changes` leave a joint configuration. */
export interface ChangeMembership extends Local {
  readonly type: 'ChangeMembership';
  readonly id: number;
  readonly changes: readonly MemberChange[];
  /**
   * `single`: at most one voter changes. `joint`: enter joint, leave automatically. `explicit`:
   * enter joint, wait for the empty change.
   */
  readonly mode: 'single' | 'joint' | 'explicit';
}
/** Transfers leadership to `target`, or to the most up-to-date voter if that is 0. */
export interface TransferLeadership extends Local {
  readonly type: 'TransferLeadership';
  readonly id: number;
  readonly target: MemberId;
}
/** An operator's order to start an election now. Vote stickiness still applies. */
export interface Campaign extends Local {
  readonly type: 'Campaign';
}
/**
 * The driver has evidence that the process of member `id` has ended: its connection broke, and
 * nothing listens at its address. The evidence may be wrong; the reaction to it is safe anyway.
 */
export interface PeerDown extends Local {
  readonly type: 'PeerDown';
  readonly id: MemberId;
}
/**
 * Whether the state machine can serve; it can until the driver says otherwise. A member whose state
 * is unfit, because it is wrong or is being restored, leads only while no fit voter can.
 */
export interface Fitness extends Local {
  readonly type: 'Fitness';
  readonly isFit: boolean;
  /**
   * @internal Whether a handover would interrupt work. A busy leader does not yet yield to a
   * preferred voter, and notes that in `deferredOfferAt`.
   */
  readonly isBusy?: boolean;
}
/** The persist effect numbered `seq`, and every one before it, is durable. */
export interface Persisted extends Local {
  readonly type: 'Persisted';
  readonly seq: number;
}
/**
 * `NO_SPACE`: nothing of seq or later was written; the driver repeats the write when told to retry.
 * Any other code must stop the member.
 */
export interface PersistFailed extends Local {
  readonly type: 'PersistFailed';
  readonly seq: number;
  readonly code: string;
}
/** The state machine has applied everything up to `index`. */
export interface Applied extends Local {
  readonly type: 'Applied';
  readonly index: Index;
}
/**
 * Every byte of an incoming snapshot up to `offset` is stored; `complete` once the checksum of the
 * whole snapshot was verified.
 */
export interface SnapshotStored extends Local {
  readonly type: 'SnapshotStored';
  readonly snapshotId: string;
  readonly offset: number;
  readonly complete: boolean;
  /** How the complete snapshot is stored, if not as it was sent. */
  readonly stored?: SnapshotMetadata;
}
/**
 * A snapshot could not be read (to send it) or failed its checksum (when received): the transfer
 * starts again.
 */
export interface SnapshotUnavailable extends Local {
  readonly type: 'SnapshotUnavailable';
  readonly snapshotId: string;
}
/**
 * A local snapshot is durable: the log up to its lastIncludedIndex may be dropped, and followers
 * that are far behind get this snapshot.
 */
export interface Compact extends Local {
  readonly type: 'Compact';
  readonly snapshot: SnapshotMetadata;
  /**
   * Number of entries at or before lastIncludedIndex to keep for followers that are slightly
   * behind.
   */
  readonly keep: number;
  /**
   * The driver can still read entries from here on from the disk. Default: none before the log in
   * memory.
   */
  readonly storedFrom?: Index;
  /**
   * Delivered entries up to here leave the memory too, although the snapshot does not contain them:
   * the driver can read them from the disk.
   */
  readonly unloadTo?: Index;
  /**
   * The snapshot is beyond the end of the log and replaces it, as a received one would: a
   * committed entry has instructed every member to continue at its index and term.
   */
  readonly replacesLog?: boolean;
}

/**
 * Changes limits at runtime: windows, batches, back-pressure. Timeouts, PreVote, CheckQuorum and
 * leases are fixed for a boot, since other members rely on them.
 */
export interface Resize extends Local {
  readonly type: 'Resize';
  readonly limits: Partial<Limits>;
}

/** All inputs of the core. */
export type Message =
  | Receive
  | Arriving
  | Tick
  | Propose
  | Read
  | ChangeMembership
  | TransferLeadership
  | Campaign
  | PeerDown
  | Fitness
  | Persisted
  | PersistFailed
  | Applied
  | SnapshotStored
  | SnapshotUnavailable
  | Compact
  | Resize;

// --- out of the core

/**
 * A write that must become durable, in order of `seq`, atomically, and be answered with
 * `Persisted{seq}`. Order inside: install `snapshot` (drop the whole log except for entries after
 * it that are in `entries`), drop entries at or after `truncateFrom` (unless it is 0), append
 * `entries`, set `hardState`.
 */
export interface Persist {
  readonly seq: number;
  readonly hardState: HardState;
  readonly truncateFrom: Index;
  readonly entries: readonly Entry[];
  /** Set when a received snapshot replaces the log up to its lastIncludedIndex. */
  readonly snapshot: SnapshotMetadata | null;
  /**
   * The new value of `Recovered.repairUntil`: an index when a repair begins, and 0 when it ends.
   * Without it, the stored value stays, however long the log is.
   */
  readonly repairUntil?: Index;
}

/**
 * A chunk of an incoming snapshot to store; answered with SnapshotStored (or SnapshotUnavailable).
 * Offset 0 starts from the beginning.
 */
export interface SnapshotChunk {
  readonly snapshot: SnapshotMetadata;
  readonly offset: number;
  readonly data: Uint8Array;
}

/**
 * committed: durable and decided. rejected: not appended by any member. superseded: known to be
 * overwritten. unknown: may or may not be committed.
 */
export type ProposalOutcome =
  | { readonly outcome: 'committed'; readonly index: Index; readonly term: Term }
  | { readonly outcome: 'rejected'; readonly code: RefusalCode; readonly leader: MemberId }
  | { readonly outcome: 'superseded'; readonly index: Index; readonly term: Term }
  | { readonly outcome: 'unknown'; readonly index: Index; readonly term: Term };

export type ReadOutcome =
  | { readonly outcome: 'ready'; readonly index: Index }
  | { readonly outcome: 'rejected'; readonly code: RefusalCode; readonly leader: MemberId };

export type TransferOutcome =
  | { readonly outcome: 'transferred'; readonly to: MemberId }
  | { readonly outcome: 'rejected'; readonly code: RefusalCode; readonly leader: MemberId };

/**
 * The single final result of a Proposal, Read, ChangeMembership (a proposal too) or
 * TransferLeadership.
 */
export type Reply =
  | { readonly type: 'ProposalReply'; readonly id: number; readonly result: ProposalOutcome }
  | { readonly type: 'ReadReply'; readonly id: number; readonly result: ReadOutcome }
  | { readonly type: 'TransferReply'; readonly id: number; readonly result: TransferOutcome };

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** Events as data, for logs, metrics and traces. Safety must not depend on them. */
export type Event =
  | {
      readonly type: 'BecameRole';
      readonly role: Role;
      readonly term: Term;
      readonly reason: string;
    }
  | { readonly type: 'LeaderKnown'; readonly leader: MemberId; readonly term: Term }
  | {
      readonly type: 'ConfigurationInForce';
      readonly index: Index;
      readonly configuration: Configuration;
    }
  | { readonly type: 'Truncated'; readonly fromIndex: Index }
  /** Emitted by a leader: a follower lacks entries that it had acknowledged. */
  | {
      readonly type: 'FollowerLost';
      readonly id: MemberId;
      readonly fromIndex: Index;
      readonly toIndex: Index;
    }
  | { readonly type: 'SnapshotInstalled'; readonly snapshot: SnapshotMetadata }
  | { readonly type: 'SnapshotNeeded'; readonly reason: 'bytes' | 'lagging follower' }
  /**
   * The leader steps down, because its links cannot carry the load. Before sending this step's
   * messages, the driver should discard any earlier ones that are still queued.
   */
  | { readonly type: 'LinksOverloaded'; readonly uncommittedBytes: number }
  | { readonly type: 'HighWater'; readonly uncommittedBytes: number }
  | { readonly type: 'LowWater'; readonly uncommittedBytes: number };

/** All outputs of one step. Empty lists are shared and frozen. */
export interface Effects {
  /**
   * May be sent immediately; the core has already held back messages that have to wait for a write.
   */
  readonly messages: readonly PeerMessage[];
  readonly persist: Persist | null;
  /** Entries that are now committed *and* durable here, in order, each exactly once per boot. */
  readonly commits: readonly Entry[];
  readonly replies: readonly Reply[];
  readonly snapshotChunk: SnapshotChunk | null;
  readonly events: readonly Event[];
}
