/** Messages between members that are not part of Raft. */
import type { Index, MemberId, SnapshotMetadata } from '../../../core/src/index.ts';

/** A bootstrap message between initial members. Its term is 0, since Raft does not use it. */
export interface Meet {
  readonly type: 'Meet';
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: 0;
  /** The incarnation that the sender has recorded for the receiver; '' if none. */
  readonly held: string;
  /** Whether the sender wants to know which incarnation is recorded for it. */
  readonly asks: boolean;
}

/** Facts that the driver knows about its own process. */
export interface ProcessFacts {
  /**
   * 32 random hex digits, new at each start. Two processes never share them, though they may share
   * a data directory.
   */
  readonly process: string;
  readonly version: string;
  /** See `announcementOf`. A member of 0.10.0 has none. */
  readonly machineIdentity?: string;
  /** The initial members and state, from a member that started before its cluster had begun. */
  readonly beginning?: string;
  readonly name: string;
  readonly peerAddress: string;
  readonly clientAddress: string;
  /** The state limit, announced again when it changes. Every real member has one. */
  readonly limit?: StateLimit;
  /** Present for a definition. */
  readonly machine?: {
    readonly version: number;
    readonly commands: readonly string[];
    readonly tables?: TableFacts;
  };
}

/** What a member of a definition with tables announces every second. */
export interface TableFacts {
  /** Its clock, in ms since 1970. */
  readonly date: number;
  /** Whether the migration to its version has passed its dry run. */
  readonly isReady: boolean;
  /** The names of its tables and unique indexes. */
  readonly declared?: readonly string[];
  /** The indexes for which it computes other keys than the rows have, if there are any. */
  readonly edited?: readonly string[];
  /** Present if it runs no handler, because its fields conflict with the stored ones. */
  readonly hasConflict?: true;
}

/** A member is at its limit when `machine.size` or `machine.heapBytes` exceeds these. */
export interface StateLimit {
  readonly bytes: number;
  readonly heapBytes: number;
  /** Present while the member is at its limit. */
  readonly isFull?: true;
}

/** The first message on each connection between members, sent by the member that connected. */
export interface About extends ProcessFacts {
  readonly type: 'About';
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: 0;
  /** The highest feature level that its build supports. */
  readonly level: number;
}

/** The digest of a member's state at an index, or the leader's request for it. */
export interface StateDigest {
  readonly type: 'StateDigest';
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: 0;
  readonly index: Index;
  /** 32 bits for the version of the machine. Only digests of one version can be compared. */
  readonly version: number;
  /** 16 hex digits, or '' in a request. */
  readonly digest: string;
  /** Present for keys and tables. */
  readonly check?: CheckStatus;
  /** Present if an operator has chosen this state. */
  readonly isAccepted?: true;
  /** Present for a class without `digest`. `digest` is then of its snapshot, or sixteen zeros. */
  readonly results?: ResultReport;
}

/** What a member tells one other member about the results of its entries. */
export interface ResultReport {
  /** Only the entries after this one count for the sender. */
  readonly since: Index;
  /** 32 bits for the results of the last of those up to the report's index. Null if unknown. */
  readonly hash: number | null;
  /** An index up to which the results of the two members have differed, or 0. */
  readonly differedAt: Index;
  /** The members whose results have differed from the sender's. */
  readonly differsFrom: readonly MemberId[];
  /** Whether the sender's state is disputed, and needs snapshots whatever the results are. */
  readonly isDoubted: boolean;
  /** Whether the sender has seen a majority on its side, and the receiver against it. */
  readonly isOutvoted: boolean;
  /** The ms that the leader is to wait before the next round. */
  readonly pause: number;
}

/**
 * Whether a member's rows add up to its digest. The digest is a running sum, so it proves nothing
 * about them by itself. A state in memory has always `passed`.
 */
export type CheckStatus = 'unchecked' | 'passed' | 'failed';

/**
 * A member with a wrong state asks another one for a chunk of a snapshot. The answer is an
 * InstallSnapshot with the term 0, which Raft never sees.
 */
export interface FetchSnapshot {
  readonly type: 'FetchSnapshot';
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: 0;
  /** The snapshot must include this entry. */
  readonly index: Index;
  /** The snapshot of the earlier chunks, or null to begin. */
  readonly snapshot: SnapshotMetadata | null;
  readonly offset: number;
}
