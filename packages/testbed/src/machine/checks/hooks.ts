/**
 * The hooks through which checks observe a run, and their arguments. Expensive values are methods,
 * so that a check which finds nothing costs almost nothing.
 */
import type {
  Difference,
  Host,
  MachineCheckId,
  MachineFinding,
  Path,
} from '../../../../../sim/src/index.ts';
import type { CheckedKind } from './kinds.ts';

/** The argument of each hook, in the order in which the hooks are called during a step. */
export interface HookArguments {
  /** A member has created its machine. */
  onStart: Start;
  /** The reference is about to take a step. The argument is its previous run of that operation. */
  beforeStep: ReferenceStep;
  /** The reference is in its initial state, or has run an accepted command or a timer. */
  onState: State;
  /** The reference has taken a step. */
  afterStep: Taken;
  /** A member has taken the same step, and got another answer or state. */
  onMismatch: Mismatch;
  /** With tables: a command, a query or a timer of the current version has run. */
  onStep: RuledStep;
  /** With tables: the reference has taken an entry that wrote these rows. */
  onRows: Rows;
  /** With tables: a member of the current version begins a run of an effect. */
  onEffect: EffectRun;
  /** The user's code has thrown, in the reference or in a member. */
  onThrow: Thrown;
}

export type Hooks = {
  readonly [Hook in keyof HookArguments]?: (
    given: HookArguments[Hook],
    kind: CheckedKind,
  ) => MachineFinding | null;
};

export interface MachineCheck extends Hooks {
  readonly id: MachineCheckId;
}

export type StepKind = 'command' | 'query' | 'timers';

/** The path of a difference between two answers. Other paths begin with `state`. */
export const RESULT = 'the result';

/** Something that the reference has run, and can run again from the same state. */
export interface Repeatable {
  /** What ran last: `book({"seat":3})`, `the timer expire` or `state()`. */
  operation(): string;
  /** Whether the operation used the time zone or the locale. */
  readonly usesHost: boolean;
  /** Runs the operation again, and returns how the outcome differs from the first. */
  repeat(host?: Host): Difference | null;
  /** With tables: the advice for outcomes that differ, if the reference can find their cause. */
  cause?(): string | null;
}

export interface Start extends Repeatable {
  /** How the new state differs from the first that `state()` returned. */
  readonly difference: Difference | null;
  /** The new state is the very object that the reference holds. */
  readonly isShared: boolean;
  /** The new state is that of the earlier version, after `migrate`. */
  readonly isEarlier: boolean;
}

/** A step that the reference has taken from a snapshot of a member. */
export interface ReferenceStep extends Repeatable {
  readonly kind: StepKind;
  /** Calls `state()` once more. */
  restart(): Start;
}

export interface State {
  operation(): string;
  state(): object;
  /** The name of one of the user's invariants. */
  readonly invariant: string;
  /** Returns what the invariant returns for this state. */
  evaluate(): unknown;
  /**
   * With tables: the rows that a failed invariant read last, or null if the state is clear enough.
   */
  readLast?(): { readonly text: string; readonly rows: readonly Path[] } | null;
}

export interface RuledStep {
  operation(): string;
  /** Returns the step's result or rejection as text, or null for a timer. */
  answer(): string | null;
  /** The name of one of the user's rules. */
  readonly rule: string;
  /** Returns what the rule returns for this step. */
  evaluate(): unknown;
}

export interface Taken {
  readonly reference: ReferenceStep;
  /** This object identifies the run, so that a check can keep data per run in a WeakMap. */
  readonly run: object;
  /** The command or query, even if a timer ran after it. */
  operation(): string;
  /** The rejection code, if the step was rejected. */
  readonly rejection: string | undefined;
  result(): unknown;
  readonly state: object;
  /** Both before and after the step, the state is the initial one. */
  readonly isInitial: boolean;
  /** The state differs from the one that the member's last step left. */
  readonly isChanged: boolean;
  /** What this step has changed. */
  change(): Difference | null;
}

export interface Mismatch {
  readonly reference: ReferenceStep;
  /** The reference's outcome is the expected one. */
  readonly difference: Difference;
  /** The member runs the earlier version. */
  readonly isEarlier: boolean;
  /** The reference's state had the same entries as the member's, but in a different order. */
  readonly isReordered: boolean;
  /** With tables: a unique index has refused one of the two runs. */
  readonly isDuplicateKey?: boolean;
}

export interface Rows {
  operation(): string;
  /**
   * Returns the first written row whose index entries differ from what the index function returns.
   */
  misindexed(): Misindexed | null;
  /** Another deployment of the same `version` has written rows before. */
  readonly isRedeployed: boolean;
}

export interface Misindexed extends Difference {
  /** The name of the index, such as `holds.end`. */
  readonly index: string;
}

export interface EffectRun {
  readonly name: string;
  /** Describes the run, such as `the effect 3f2a91c0, charge({"seat":3})`. */
  operation(): string;
  /** Why this version cannot run the effect or accept its result, or null if it can. */
  readonly misfit: string | null;
  /** Whether the earlier version emitted the effect. */
  readonly isOfEarlier: boolean;
  /** Whether the effect has ended without a result, so that `misfit` concerns `onAbandoned`. */
  readonly isAbandoned?: boolean;
  /** If an earlier run already reached the external system: who ran it, and why it runs again. */
  readonly repeat: string | null;
  /** Whether a repeat is acceptable: the handler may use `key`, or is declared idempotent. */
  readonly mayRepeat: boolean;
}

export interface Thrown {
  readonly thrown: unknown;
  readonly operation: string;
  /** The timer whose `at` threw after the operation, if the operation itself did not. */
  readonly deadlineOf: string | null;
  /** Whether a command or query threw, which could have returned a rejection instead. */
  readonly canReject: boolean;
  /** The place in the user's code: `machine.ts:7:3`. */
  readonly location: string | null;
  /** If an UnstorableError was thrown, the path of the offending value. */
  readonly unstorable: string | null;
  /** Whether a SnapshotError was thrown, which means that a snapshot cannot be opened. */
  readonly isUnreadable: boolean;
  /** With tables: the message of the exceeded limit, if that is what was thrown. */
  readonly limit: string | null;
  /** With tables: whether the dry run or the migration of a row threw. */
  readonly isMigration: boolean;
  /** With tables: the earlier version has thrown, on rows that the current one has written. */
  readonly isRollback: boolean;
}
