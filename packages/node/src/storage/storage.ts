/**
 * The storage port of a node: the identity of a data directory, and how to open and create it. The
 * store's LevelDB engine implements it; tests use one in memory.
 */
import type { Configuration } from '../../../core/src/index.ts';
import type { RecoveredMember, RowStore, Store } from '../../../replica/src/index.ts';
import type { StoreEvents } from '../../../store/src/index.ts';
import type { Identity, RefusalCode } from '../../../store/src/level/index.ts';
import type { ListenRefusal } from '../net/frame-socket.ts';

export type { Identity };

export interface OpenedStorage {
  readonly outcome: 'open';
  readonly identity: Identity;
  readonly store: Store;
  /** The rows of a state on disk, if there are any. */
  readonly rows?: RowStore | null;
  readonly recovered: RecoveredMember;
  /** Describes damage that the other members will repair, or is null. */
  readonly warning: string | null;
  /** See `OpenDirectory`. */
  readonly rowsForgotten?: Promise<void>;
  /** Called when the machine has restored a snapshot. A refusal stops the member. */
  readonly onRestored?: () => StorageRefusal | null;
  /** Gives the directory back to the machine that had it before this start. */
  readonly onReplayDiffers?: () => void;
  /** Completes open writes, and releases the directory. */
  close(): Promise<void>;
  bytesOnDisk(): Promise<number>;
}

/** Why a member did not start. */
export type StartCode =
  | RefusalCode
  | ListenRefusal['code']
  | 'INVALID_OPTIONS'
  | 'UNSAFE_NODE'
  | 'INTERRUPTED'
  | 'BACKUPS_EXIST'
  | 'JOIN_FAILED'
  | 'JOIN_UNFINISHED'
  | 'STORE_FAILED'
  | 'SNAPSHOT_UNREADABLE'
  | 'STATE_TOO_LARGE'
  | 'STATE_DIVERGED'
  | 'NEWER_FORMAT'
  | 'MACHINE_ERROR'
  | 'INVARIANT_BROKEN'
  | 'INTERNAL_ERROR';

/** Why an attempt to join a cluster failed. */
export interface JoinFailure {
  /**
   * The member's refusal code, or one of NO_LEADER, NO_TICKET, TICKET_TAKEN, NEWER_FORMAT,
   * VERSION, BAD_ADDRESS, WRONG_PORT, TIMEOUT, CONNECTION_LOST, BAD_REPLY and UNKNOWN_OUTCOME.
   */
  readonly code: string;
  /** The client address of the member that was asked. */
  readonly address: string;
  /** The same as a message. */
  readonly reason: string;
}

export interface StorageRefusal {
  readonly outcome: 'refused';
  readonly code: StartCode;
  readonly sentence: string;
  /** With JOIN_FAILED, why the last attempt failed. */
  readonly cause?: JoinFailure;
}

export type Opening =
  | { readonly outcome: 'empty' }
  | { readonly outcome: 'joining'; readonly identity: Identity }
  | OpenedStorage
  | StorageRefusal;

export type Made = { readonly outcome: 'ok' } | StorageRefusal;

export interface Storage {
  /**
   * Opens the directory. `events` are reported on later turns. `onFailure` is called if the engine
   * fails; the member must then stop with `code` (default STORE_FAILED).
   */
  open(events: StoreEvents, onFailure: (message: string, code?: string) => void): Promise<Opening>;
  /**
   * Records that a join has begun. `over` is the incarnation of a member that is discarded for the
   * new one, or '' if the directory must be empty.
   */
  beginJoin(identity: Omit<Identity, 'id'>, over: string): Promise<Made>;
  create(identity: Identity, configuration: Configuration): Promise<Made>;
}
