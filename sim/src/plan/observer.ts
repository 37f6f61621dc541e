/**
 * The interface for observers of a run: rules (properties/), trace and statistics. Observers never
 * change a run. All times are simulated true time in integer microseconds, unless stated otherwise.
 */

import type { Digest } from '../../../packages/codec/src/index.ts';
import type {
  Effects,
  Entry,
  Index,
  MemberId,
  Message,
  Raft,
  RaftConfig,
  SnapshotMetadata,
  Term,
} from '../../../packages/core/src/index.ts';
import type {
  AskedRequest,
  ClientRequest,
  ReadMode,
  RecoveredMember,
  Replica,
  StateMachine,
} from '../../../packages/replica/src/index.ts';
import type { Micros } from '../time/clock.ts';
import type { Plan } from './plan.ts';

export type { Digest };

/**
 * A member as the rules see it. The object exists as long as the id; `replica` is null while the
 * member is down.
 */
export interface MemberView {
  readonly id: MemberId;
  readonly name: string;
  readonly incarnation: string;
  readonly replica: Replica | null;
  readonly machine?: StateMachine | null;
  /** The core of `replica`. */
  readonly raft: Raft | null;
  /** Raft's settings in its latest boot. Default: those of the plan. */
  readonly settings?: RaftConfig;
  readonly status: 'up' | 'down' | 'paused' | 'gone';
  /** Whether its disk was damaged between its previous and its latest boot. */
  readonly metDamage: boolean;
  /**
   * The state of its disk. `hindered` means that a write has failed and has not succeeded since.
   * `damaged` means that stored bytes are wrong, until the next recovery. A slow disk is `none`.
   */
  readonly diskFaults: 'none' | 'hindered' | 'damaged';
  /** The write to its state on disk that is not durable yet. */
  readonly rowStep?: RowStep | null;
  /** @internal Whether the store of a running member is in this step. */
  isAt?(step: StoreStep): boolean;
  /** Reading of the member's monotonic clock, ms. */
  clock(): number;
}

/** The steps in the middle of work that takes the store several operations. */
export const STORE_STEPS = [
  'snapshot-partial',
  'snapshot-sealing',
  'snapshot-loading',
  'deleting',
] as const;
export type StoreStep = (typeof STORE_STEPS)[number];

/** The kinds of writes to a state on disk. */
export const ROW_STEPS = [
  'contents-pending',
  'rows-pending',
  'contents-moving',
  'rows-clearing',
  'rows-filling',
] as const;
export type RowStep = (typeof ROW_STEPS)[number];

/** Facts about the simulated world that rules may use. */
export interface WorldView {
  readonly now: Micros;
  readonly plan: Plan;
  readonly members: readonly MemberView[];
  member(id: MemberId): MemberView;
}

/** An operation as its client sees it. Ids are unique in a run. */
export interface ClientOperation {
  readonly id: number;
  readonly client: number;
  readonly f: string;
  readonly input: unknown;
  readonly readOnly: boolean;
  readonly mode: ReadMode | 'write';
  readonly sessionId: number;
  readonly sequence: number;
  readonly invokedAt: Micros;
  /** The member that was asked last. */
  member: MemberId;
  /**
   * Set at the end: the log index at which it took effect (for a repeated command: where it first
   * ran).
   */
  index: number;
  /** Set at the end: the log index in the answer. */
  told: number;
  output: unknown;
  outcome: 'open' | 'ok' | 'fail' | 'info';
  completedAt: Micros;
}

export interface Observer {
  /**
   * A member starts with the state that its store recovered; `replica` exists. Also called for the
   * first boot.
   */
  onBoot?(member: MemberView, recovered: RecoveredMember): void;
  /** The member has lost everything that was not durable. */
  onCrash?(member: MemberView): void;
  /** The member has also lost its disk: this id never answers again. */
  onWipe?(member: MemberView): void;
  /** The member's disk was damaged or slowed down. */
  onDiskFault?(member: MemberView, fault: DiskFault): void;
  /** One step of the core, before its effects are carried out. */
  onStep?(member: MemberView, message: Message, effects: Effects): void;
  /** The write `seq` and all before it are durable, whether or not the member has been notified. */
  onDurable?(member: MemberView, seq: number): void;
  /** The member's own snapshot is durable, and is now the base of the log. */
  onSealed?(member: MemberView, snapshot: SnapshotMetadata): void;
  /**
   * Requests are about to enter the member together (`Replica.requestAll`), even if there is only
   * one.
   */
  onRequests?(member: MemberView, requests: readonly ClientRequest[]): void;
  /** An operator's request is about to enter the member. */
  onOrder?(member: MemberView, request: AskedRequest['request']): void;
  onApply?(member: MemberView, entry: Entry, result: unknown, digest: Digest): void;
  onRestore?(member: MemberView, snapshot: SnapshotMetadata, digest: Digest): void;
  /** The member discarded its first snapshot, and its state is empty again. */
  onReset?(member: MemberView): void;
  /**
   * @internal Called just before a member gets a query. If the member serves it, `onRead` is called
   * with the same `requestId`.
   */
  onQuery?(member: MemberView, requestId: number): void;
  onRead?(
    member: MemberView,
    operation: ClientOperation | null,
    mode: ReadMode,
    readIndex: number,
    appliedIndex: number,
    requestId?: number,
  ): void;
  onSession?(
    member: MemberView,
    sessionId: number,
    sequence: number,
    kind: 'executed' | 'duplicate' | 'expired',
    index: number,
  ): void;
  /** @internal An effect is committed, or a run of it begins or ends. `line` says so for people. */
  onEffect?(member: MemberView, effect: string, line: string): void;
  onInvoke?(operation: ClientOperation): void;
  onComplete?(operation: ClientOperation): void;
  /** A fault begins or ends. `message` describes it for people, and `facts` for programs. */
  onFault?(fault: string, phase: 'inject' | 'heal', message: string, facts?: FaultFacts): void;
  /**
   * The current event was scheduled during the event with this number: the end of a fault, or a
   * later check by an operator.
   */
  onFollowUp?(of: number): void;
  /** @internal A step of a schedule has caused no event, as `wait 1s` and `stall n1` never do. */
  onSilentStep?(step: string): void;
  /** The safety phase is over, and the liveness phase begins with these members. */
  onLiveness?(core: readonly MemberId[]): void;
  onEnd?(): void;
}

/** What the report of a fault is about. */
export interface FaultFacts {
  /** Names of the members that the report mentions. */
  readonly members?: readonly string[];
  /** The id of the planned fault, which is the same at its beginning and at its end. */
  readonly id?: number;
  /** True if nothing has happened yet: another report follows when the fault takes effect. */
  readonly isPending?: boolean;
  /** How long the fault lasts, in µs. Infinity stands for a fault that lasts until it is healed. */
  readonly lasts?: number;
}

/** The stores on a member's disk. `state` is `rows` and `contents` together. */
export const STORE_PARTS = [
  'log',
  'log-file',
  'tail-marker',
  'snapshot',
  'state',
  'rows',
  'contents',
] as const;
export type StorePart = (typeof STORE_PARTS)[number];

export type DiskFault =
  | { readonly kind: 'bit-rot' }
  | { readonly kind: 'record-rot' }
  | { readonly kind: 'state-rot' }
  | { readonly kind: 'memory-rot' }
  | { readonly kind: 'misdirected-write' }
  | { readonly kind: 'stale-read' }
  | { readonly kind: 'short-read' }
  | { readonly kind: 'read-error' }
  | { readonly kind: 'write-error' }
  | { readonly kind: 'fsync-failure' }
  | { readonly kind: 'full'; readonly on: boolean }
  | { readonly kind: 'stall'; readonly duration: number }
  | { readonly kind: 'slow'; readonly factor: number }
  /** Takes the copy to which a later `old-store` rolls the store back. */
  | { readonly kind: 'copy-store'; readonly store: StorePart }
  | { readonly kind: 'old-store'; readonly store: StorePart }
  | { readonly kind: 'lost-store'; readonly store: StorePart }
  /**
   * The disk is an older copy of itself. Its leader remembers that entries up to `until` were
   * acknowledged.
   */
  | { readonly kind: 'old-copy'; readonly until: Index; readonly term: Term };

/** What happens to unsynced data in a crash. */
export type CrashFate = 'kept' | 'dropped' | 'torn' | 'drawn';
