/**
 * The interface of a rule: a definition for people, a counter of relevant cases, and hooks. Hooks
 * are finer than the methods of `Observer`: the rulebook calls only the rules that have a hook for
 * an event, so a heartbeat costs a few calls and no allocation.
 *
 * Within one step of the core, the order is: persist, transition, commit, receive, sends, step.
 * Rules see `step.shadow` as it was before the step; the ledger is updated afterwards.
 */

import type {
  Effects,
  Entry,
  Index,
  MemberId,
  Message,
  PeerMessage,
  Persist,
  Raft,
  Role,
  SnapshotMetadata,
  Term,
} from '../../../packages/core/src/index.ts';
import type {
  ClientRequest,
  ReadMode,
  RecoveredMember,
} from '../../../packages/replica/src/index.ts';
import type { ClientOperation, Digest, MemberView } from '../plan/observer.ts';
import type { Text } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import type { Ledger } from './ledger.ts';
import type { MemberShadow } from './shadow.ts';

export interface RuleDefinition {
  /** S1..S29, LIN, L1..L9. Ids never change. For sub-ids see violations/checks.ts. */
  readonly id: string;
  readonly name: string;
  /** A short statement, shown with every violation. */
  readonly definition: string;
  /** Describes the cases that the `checks` counter counts. */
  readonly antecedent: string;
  /** Planted bugs (test/mutants) that this rule detects, unless another one ends the run first. */
  readonly catches: readonly string[];
}

/** One step of the core. The object is reused, so nothing may store it. */
export interface CoreStep {
  readonly member: MemberView;
  /** The member before this step, until all rules have been called. */
  readonly shadow: MemberShadow;
  /** The member after this step. */
  readonly raft: Raft;
  readonly message: Message;
  readonly effects: Effects;
  readonly role: Role;
  readonly term: Term;
  readonly vote: MemberId;
  readonly commit: Index;
}

/**
 * The type of a step's input, an effect that it has, or that the member leads before or after it.
 */
export type StepTrait =
  | Extract<
      Message['type'],
      | 'Receive'
      | 'Arriving'
      | 'Tick'
      | 'Applied'
      | 'Propose'
      | 'Read'
      | 'Compact'
      | 'PersistFailed'
      | 'SnapshotUnavailable'
    >
  | 'persist'
  | 'replies'
  | 'events'
  | 'leader';

export interface Hooks {
  onBoot?(shadow: MemberShadow, recovered: RecoveredMember): void;
  onCrash?(shadow: MemberShadow): void;
  onWipe?(shadow: MemberShadow): void;
  /** The step starts a write; `shadow.claimed` is still the log before it. */
  onPersist?(step: CoreStep, persist: Persist): void;
  /** Role, term or vote changed. */
  onTransition?(step: CoreStep): void;
  /**
   * commitIndex increased (`shadow.commit` is the old one). The ledger has already recorded a first
   * commit: see `ledger.committing`.
   */
  onCommit?(step: CoreStep): void;
  /** Types of outgoing messages for which `onSend` is called. */
  readonly sends?: readonly PeerMessage['type'][];
  onSend?(step: CoreStep, message: PeerMessage): void;
  /**
   * An outgoing message of a member that lost its disk and runs with its old id. No other hook is
   * called for its steps.
   */
  onForged?(step: CoreStep, message: PeerMessage): void;
  /**
   * Types of incoming messages for which `onReceive` is called, after the step that handled them.
   */
  readonly receives?: readonly PeerMessage['type'][];
  onReceive?(step: CoreStep, message: PeerMessage): void;
  /**
   * `onStep` is called for steps with one of these traits. Default: for all, so it must be cheap.
   */
  readonly steps?: readonly StepTrait[];
  onStep?(step: CoreStep): void;
  /** A write became durable; `shadow.durable` does not contain it yet. */
  onDurable?(shadow: MemberShadow, persist: Persist): void;
  /**
   * The member's own snapshot is durable. The core learns of it in this step, which the ledger has
   * not recorded yet.
   */
  onSealed?(shadow: MemberShadow, snapshot: SnapshotMetadata): void;
  /** Requests enter a member in one batch. */
  onRequests?(shadow: MemberShadow, requests: readonly ClientRequest[]): void;
  onApply?(shadow: MemberShadow, entry: Entry, result: unknown, digest: Digest): void;
  onRestore?(shadow: MemberShadow, snapshot: SnapshotMetadata, digest: Digest): void;
  onReset?(shadow: MemberShadow): void;
  /**
   * Called just before a member gets a query. If the member serves it, `onRead` is called with the
   * same `requestId`.
   */
  onQuery?(shadow: MemberShadow, requestId: number): void;
  onRead?(
    shadow: MemberShadow,
    operation: ClientOperation | null,
    mode: ReadMode,
    readIndex: Index,
    appliedIndex: Index,
    requestId?: number,
  ): void;
  onSession?(
    shadow: MemberShadow,
    sessionId: number,
    sequence: number,
    kind: 'executed' | 'duplicate' | 'expired',
    index: Index,
  ): void;
  onInvoke?(operation: ClientOperation): void;
  onComplete?(operation: ClientOperation): void;
  onEnd?(): void;
}

/** Base class of all rules, which list the hooks that they use. */
export abstract class Rule {
  static readonly definition: RuleDefinition;
  readonly definition: RuleDefinition;
  /** Number of relevant cases so far. */
  checks = 0;
  protected readonly ledger: Ledger;

  constructor(ledger: Ledger) {
    this.definition = new.target.definition;
    this.ledger = ledger;
  }

  protected violation(message: Text): Violation {
    return new Violation(this.definition.id, message);
  }

  protected failIf(message: Text | null): void {
    if (message !== null) throw this.violation(message);
  }
}

/** Formats 2_103_000 as "2.103 s". */
export function seconds(micros: number): string {
  return `${(micros / 1e6).toFixed(3)} s`;
}

/**
 * Whether the request of this step was answered at once, which for a slow request means refused.
 */
export function isRefused({ message, effects }: CoreStep): boolean {
  return effects.replies.some(({ id }) => 'id' in message && id === message.id);
}
