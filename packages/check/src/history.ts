/**
 * The types of histories, models and verdicts. A history is what clients saw: invocations and
 * completions in real-time order. Nothing in this package depends on Raft. See Herlihy and Wing,
 * "Linearizability" (1990).
 */

/**
 * `invoke` starts an operation of a process, and one of the others ends it. `ok`: it happened.
 * `fail`: it certainly did not. `info`: it may have happened, or may happen at any later time.
 */
export type Phase = 'invoke' | 'ok' | 'fail' | 'info';

/**
 * The position that the system claims for an operation: a log index, and whether the operation is
 * the write at that index or a read *at* it (after that write, before the next).
 */
export interface ClaimedOrder {
  readonly index: number;
  readonly read: boolean;
}

/**
 * One event of a history, in Jepsen's shape. `time` is in integer nanoseconds or any monotonic
 * unit; the order in the array is what counts.
 */
export interface HistoryEvent {
  readonly process: number;
  /** The client's name, where the history has names in place of numbers. */
  readonly client?: string;
  readonly type: Phase;
  /** The operation's name: read, write, cas, put, delete, ... */
  readonly f: string;
  /** The input on invoke, the output on ok; null where it does not matter. */
  readonly value: unknown;
  /**
   * The object that the operation is about, where the history names it beside the value. Operations
   * with different keys are independent.
   */
  readonly key?: unknown;
  readonly time: number;
  /** On a completion, the claimed order: where the system says that it took effect. */
  readonly witness?: ClaimedOrder;
}

/**
 * An invocation paired with its completion. `returned` is Infinity if the outcome is unknown
 * (crashed, `info`, or still open).
 */
export interface Operation {
  readonly process: number;
  readonly client?: string;
  readonly key?: unknown;
  readonly f: string;
  readonly input: unknown;
  /** The result, or undefined if the outcome is unknown. */
  readonly output: unknown;
  /**
   * Positions in the history: invoked < returned. `a` precedes `b` in real time if a.returned <
   * b.invoked.
   */
  readonly invoked: number;
  readonly returned: number;
  /** The lines of its events in the source file. `returned` is null if the outcome is unknown. */
  readonly lines?: readonly [invoked: number, returned: number | null];
  /** The claimed order, if the system reports one. Only `checkClaimedOrder` uses it. */
  readonly witness?: ClaimedOrder;
}

/**
 * A sequential specification. States are values compared by `key`; every method is pure, and
 * depends on nothing of an operation but its `f`, `input` and `output` (answers are cached by these
 * three).
 */
export interface Model<State = unknown> {
  readonly name: string;
  /** The `f` of every operation that it knows. */
  readonly operations?: readonly string[];
  /** The initial state, which may differ by partition. */
  initial(partition?: string | null): State;
  /**
   * The state after the operation, or null if its output is impossible in this state. An undefined
   * output is unknown.
   */
  step(state: State, operation: Operation): State | null;
  /**
   * The output that the operation should have in this state, for messages. Undefined if there is no
   * single one.
   */
  expects?(state: State, operation: Operation): unknown;
  /** A text that identifies the state: equal exactly for equal states. */
  key(state: State): string;
  /** Formats a state for display. Default: its key. */
  show?(state: State): string;
  /** Whether the operation never changes the state. */
  isReadOnly(operation: Operation): boolean;
  /**
   * Whether the operation is a blind write: possible in every state, with a result that does not
   * depend on the state before. This is only a hint, which makes histories with many crashed writes
   * cheap to check.
   */
  isBlind?(operation: Operation): boolean;
  /** The operation's partition. Different partitions are independent. Default: one partition. */
  partition?(operation: Operation): string;
  /** Validates an operation. Returns why the model does not support it, or null if it does. */
  refuses?(operation: Operation): string | null;
  /** Formats an operation for display: `put x=3 -> ok`. */
  describe?(operation: Operation): string;
  /**
   * @internal Returns a problem with the same verdict and fewer states, or null if it knows none.
   */
  withFewerStates?(
    operations: readonly Operation[],
  ): { readonly operations: readonly Operation[]; readonly model: Model } | null;
  /**
   * @internal For the operations of one partition, if their search is long. Returns null if it
   * cannot help.
   */
  shortcut?(operations: readonly Operation[]): Shortcut | null;
}

/**
 * @internal An order that is probably legal, or a part of the history that is probably illegal, and
 * is legal if the whole is. The checker verifies both.
 */
export type Shortcut =
  { readonly order: readonly Operation[] } | { readonly suspects: readonly Operation[] };

/** An operation with its linearization point: invoked <= point <= returned. */
export interface Linearized {
  readonly operation: Operation;
  readonly point: number;
}

/**
 * The result of the search for a legal order. `unknown` is not a pass: see `isPass` and `settle`.
 */
export type Verdict =
  | {
      readonly verdict: 'ok';
      readonly operations: number;
      readonly steps: number;
      /** If requested, one legal order of the operations that took effect, sorted by point. */
      readonly linearization?: readonly Linearized[];
    }
  | {
      readonly verdict: 'illegal';
      readonly partition: string | null;
      /** The smallest set of operations that is already illegal, in order of invocation. */
      readonly window: readonly Operation[];
      /**
       * The states possible before the window, formatted for display: no order of the window is
       * legal from any of them.
       */
      readonly before: readonly string[];
      /**
       * The operation that could not be placed: the first whose return makes the history illegal.
       */
      readonly blocking: Operation;
      /** The states possible before the blocking operation, formatted for display. */
      readonly states: readonly string[];
      /** The outputs that it could have had in those states, if the model has `expects`. */
      readonly expected: readonly unknown[];
      readonly steps: number;
    }
  | { readonly verdict: 'unknown'; readonly steps: number; readonly reason: string };
