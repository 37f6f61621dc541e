/**
 * The interface for simulating a protocol other than Raft: members, their messages, rules, clients,
 * and a model. A member must be deterministic: it gets inputs with the time of its own clock,
 * returns effects, and may only use what it was given or drew from its ports. All values passed in
 * either direction (messages, records, outputs) are plain data, and frozen from then on: changing
 * one later throws at that line.
 */

import type { Model, Operation } from '../../../packages/check/src/index.ts';
import type { UserDraw } from '../machine/system.ts';
import { Violation } from '../violations/violation.ts';

/** A message is plain data with a type. */
export interface ProtocolMessage {
  readonly type: string;
}

/**
 * An input of a member. `at` is the member's monotonic clock in milliseconds, with the offset and
 * drift that the plan gives it.
 */
export type ProtocolInput<M extends ProtocolMessage = ProtocolMessage> =
  /** The first input after each boot; the ports provide the contents of the disk. */
  | { readonly type: 'Start'; readonly at: number }
  /** Messages may be lost, delayed, duplicated or reordered, as in real networks. */
  | { readonly type: 'Receive'; readonly at: number; readonly from: string; readonly message: M }
  | { readonly type: 'Request'; readonly at: number; readonly request: ProtocolRequest }
  /** The write with this tag is durable, as are all writes before it. */
  | { readonly type: 'Persisted'; readonly at: number; readonly tag: unknown }
  /** The deadline has passed. It must be set again for another Tick. */
  | { readonly type: 'Tick'; readonly at: number };

/** A client's request to a member. */
export interface ProtocolRequest {
  /**
   * Identifies this request in the reply; unique in the whole run, and different for each attempt.
   */
  readonly id: number;
  /**
   * The same for all attempts of one operation, so that members can recognise a repetition. Unique
   * in the whole run.
   */
  readonly operation: number;
  readonly client: string;
  readonly f: string;
  readonly input: unknown;
}

/**
 * The reply to a request that is open at this member. A request gets at most one. Without a reply,
 * the client waits for its timeout.
 */
export type ProtocolReply =
  | { readonly request: number; readonly output: unknown }
  /**
   * The request had no effect and never will have one. The client tries again, at the member `ask`
   * if it is given, up to the plan's `retries`.
   */
  | { readonly request: number; readonly refused: string; readonly ask?: string }
  /**
   * The request may have taken effect, or still may. `unknown` gives the reason. The client
   * immediately handles this like a timeout.
   */
  | {
      readonly request: number;
      readonly unknown: string;
      readonly output?: never;
      readonly refused?: never;
      readonly ask?: never;
    };

export interface Envelope<M extends ProtocolMessage = ProtocolMessage> {
  readonly to: string;
  readonly message: M;
}

/** The effects of a step. All are optional. */
export interface ProtocolEffects<M extends ProtocolMessage = ProtocolMessage> {
  readonly send?: readonly Envelope<M>[];
  /**
   * Records to write, by key; null deletes. They are durable when `Persisted` arrives with the tag,
   * and not before: a crash in between keeps all, none, or the first few of them (each record is
   * written completely or not at all). A failed write stops the member, since it can no longer rely
   * on its disk; it is restarted from what is durable.
   */
  readonly persist?: {
    // biome-ignore lint/suspicious/noExplicitAny: released code reads it without a check.
    readonly records?: any;
    readonly tag?: unknown;
    /**
     * Messages that leave once this write and all earlier ones are durable, unless the member
     * crashes first. Without records and a tag, nothing is written and no `Persisted` follows: they
     * wait only for the earlier writes.
     */
    readonly send?: readonly Envelope<M>[];
    /** Replies that are held, like `send`, until this write and all earlier ones are durable. */
    readonly replies?: readonly ProtocolReply[];
  };
  readonly replies?: readonly ProtocolReply[];
  /** The time of the next Tick on the member's clock. Null cancels it; undefined keeps it. */
  readonly deadline?: number | null;
}

/** The ports that a driver of your own must provide. seedraft's drivers provide `MemberPorts`. */
export interface ProtocolPorts {
  /** n1, n2, ..., or with roles `coordinator-1`, `participant-1`, ... */
  readonly name: string;
  /** All members including itself, in the same order for everyone. */
  readonly members: readonly string[];
  /** The contents of its disk. */
  readonly records: ReadonlyMap<string, unknown>;
  /**
   * The keys of records that can no longer be read. Empty unless the protocol sets `mayLose`.
   */
  readonly damaged: readonly string[];
  /**
   * Random values that depend on the run's seed, the member, its boot, and the number of earlier
   * draws.
   */
  readonly draw: {
    /** Uniform in [lowest, highest]. */
    integer(lowest: number, highest: number): number;
    /** True with this probability, 0 to 1. */
    chance(probability: number): boolean;
    pick<T>(from: readonly T[]): T;
  };
  /** Whether this fault of `Protocol.faults` is active here now. */
  suffers(fault: string): boolean;
}

/** All that a member gets at each boot. It must not use anything else. */
export interface MemberPorts extends ProtocolPorts {
  /** Its key in `Protocol.roles`, or null if the protocol has no roles. */
  readonly role: string | null;
  /** The names of the members, by role. */
  readonly roles: Readonly<Record<string, readonly string[]>>;
  /** Reports that the member has reached one of `Protocol.moments` in this step. */
  reached(moment: string): void;
  /** Writes the values as one log line, which gets the member's name and the time. */
  log(...values: unknown[]): void;
}

export interface ProtocolMember<M extends ProtocolMessage = ProtocolMessage, S = unknown> {
  step(input: ProtocolInput<M>): ProtocolEffects<M> | undefined;
  /**
   * Its volatile state as plain data (maps and sets are allowed), for rules and for the hash of a
   * run.
   */
  state(): S;
}

/** The view of a member that rules get. */
export interface ProtocolMemberView<S = unknown> {
  readonly name: string;
  readonly role?: string | null;
  readonly status: 'up' | 'paused' | 'down';
  /** The result of `state()`, or null while the member is down. */
  readonly state: S | null;
  /** The records that are durable on its disk now, even if the member has not been notified yet. */
  readonly records: ReadonlyMap<string, unknown>;
  /** @internal Whether a fault has erased or damaged a durable record in this run. */
  hasLostRecords?(): boolean;
}

export interface ProtocolView<S = unknown> {
  /** True time in microseconds. */
  readonly now: number;
  readonly members: readonly ProtocolMemberView<S>[];
}

/** An operation of a client, as far as the client knows its result. */
export interface ProtocolOutcome {
  readonly id: number;
  readonly client: string;
  readonly f: string;
  readonly input: unknown;
  /** `fail` means that it certainly had no effect, and `info` that the outcome is unknown. */
  readonly outcome: 'open' | 'ok' | 'fail' | 'info';
  readonly output: unknown;
}

/** The last event. */
export type ProtocolEvent<M extends ProtocolMessage = ProtocolMessage> =
  | {
      readonly type: 'step';
      readonly member: string;
      readonly input: ProtocolInput<M>;
      /**
       * `send` and `replies` list all that is sent in this step, including what a write held back.
       */
      readonly effects: ProtocolEffects<M>;
    }
  | { readonly type: 'boot' | 'crash'; readonly member: string }
  | { readonly type: 'invoke' | 'complete'; readonly operation: ProtocolOutcome };

/**
 * A protocol's rule returns this value if it had nothing to check. The call is then not counted, so
 * that a rule which never checked anything is reported as not tested.
 */
export const NOTHING_TO_CHECK: unique symbol = Symbol.for('seedraft.NOTHING_TO_CHECK');

/** The state of one rule in one run. */
export interface ProtocolWatcher<S = unknown, M extends ProtocolMessage = ProtocolMessage> {
  /**
   * Called after every event. If the rule is broken, it throws `violation(...)`, fails an
   * assertion, or returns a message. Otherwise it returns true or nothing, or `NOTHING_TO_CHECK`.
   * The answer false is refused.
   */
  check?(
    view: ProtocolView<S>,
    event: ProtocolEvent<M>,
  ): true | string | typeof NOTHING_TO_CHECK | undefined;
  /** Called after the last event; see `Protocol.settles`. */
  end?(view: ProtocolView<S>): void;
  /**
   * @internal Runs the checks that `check` has deferred. Unlike `end`, it is called in every run.
   */
  finish?(): void;
  /** @internal Of a watcher for several rules: their violations, which the caller takes out. */
  readonly found?: Violation[];
  /** @internal Of such a watcher: how often it has checked each of its rules. */
  readonly checks?: Readonly<Record<string, number>>;
}

export interface ProtocolRule<S = unknown, M extends ProtocolMessage = ProtocolMessage> {
  /** A short name that identifies the rule in failures. */
  readonly name: string;
  /** One sentence that states what must always be true. */
  readonly definition: string;
  /** Called once per run: the rule must keep its state in the returned object. */
  watch(): ProtocolWatcher<S, M>;
  /** @internal The function that has made it, unless the user wrote it. */
  readonly builtIn?: 'logsAgree' | 'logRules';
  /** @internal If it stands for several rules: the definition of one of them. */
  definitionOf?(name: string): string | undefined;
}

/** The next operation of a client. */
export interface ProtocolOperation {
  readonly f: string;
  /** Plain data. Default null. */
  readonly input?: unknown;
  /**
   * The member to ask. Defaults to the last one that was named or answered, at first a random one.
   */
  readonly to?: string;
  /**
   * Marks an operation that changes nothing. It is retried after a timeout, and left out of the
   * history if it was never answered.
   */
  readonly readOnly?: boolean;
  /**
   * Retries the operation after a timeout with the same operation number. Members must then
   * recognise duplicates.
   */
  readonly retry?: boolean;
}

export interface ProtocolClient {
  next(draw: UserDraw): ProtocolOperation;
  /** Called when an operation of this client was answered. */
  learn?(operation: { readonly f: string; readonly input: unknown }, output: unknown): void;
}

export interface Protocol<M extends ProtocolMessage = ProtocolMessage, S = unknown> {
  readonly name: string;
  /** Number of members: one number, or the minimum and maximum. Default 3 to 5. */
  readonly members?: number | readonly [fewest: number, most: number];
  /** The numbers of members that the protocol supports, such as `[3, 5]`. Replaces `members`. */
  readonly sizes?: readonly number[];
  /**
   * The number of members of each role, such as `{ coordinator: 1, participant: 'rest' }`. The role
   * with `rest` gets those that `sizes` or `members` leaves. Members are named `participant-1`, ...
   */
  readonly roles?: Readonly<Record<string, number | 'rest'>>;
  /** The roles that answer clients; by default all. Other members refuse each request unseen. */
  readonly serving?: readonly string[];
  /**
   * How many members may be down or recovering at once, in all or by role. `minority` is fewer than
   * half of them. By default, and for a role that is left out, all may be.
   */
  readonly mayBeDown?: number | 'minority' | Readonly<Record<string, number | 'minority'>>;
  /** Whether a running member in this state still counts for `mayBeDown`. */
  recovering?(state: S): boolean;
  /**
   * The largest rate error of a clock against true time, such as 0.01 for 1 %. With a bound, clocks
   * neither jump nor freeze.
   */
  readonly clockDriftBound?: number;
  /**
   * Moments that members report with `ports.reached`, such as `view change begun`. Faults are aimed
   * at them, and a campaign lists those that it never reached.
   */
  readonly moments?: readonly string[];
  /** All message types. Random draws depend on their order, so only append new ones. */
  readonly messages: readonly M['type'][];
  /**
   * If true, a member's messages to itself arrive in order, right after the step that sent them.
   * Otherwise they are lost.
   */
  readonly sendsToSelf?: boolean;
  /** Creates a member at each of its boots. */
  member(ports: MemberPorts): ProtocolMember<M, S>;
  readonly rules?: readonly ProtocolRule<S, M>[];
  /**
   * Creates a new client for each number, since a client's state must not outlive a run. Without it
   * there are no clients.
   */
  workload?(client: number): ProtocolClient;
  /** A sequential specification for which the clients' history must be linearizable. */
  // biome-ignore lint/suspicious/noExplicitAny: the model's state type is opaque here.
  readonly model?: Model<any>;
  /** A custom check of a complete run's history. Throws `violation(...)` if it is wrong. */
  history?(operations: readonly Operation[]): void;
  /** Whether a member in this state counts as the leader for faults that target `leader`. */
  leads?(state: S): boolean;
  /**
   * Faults, or groups or classes of them (`clock`, `pause`, `crash:torn`), that the protocol does
   * not claim to tolerate, so that seeds never choose them.
   */
  readonly without?: readonly string[];
  /**
   * Faults of the protocol's own environment, by name, such as a mail provider that fails. Seeds
   * and scenarios (`own: NAME`) decide when they are active; members call `ports.suffers(NAME)`.
   */
  readonly faults?: readonly string[];
  /**
   * How many disks may lose some or all records in one run, as a total or per role. The default is
   * 0, also for a role that is not listed.
   */
  readonly mayLose?: number | Readonly<Record<string, number>>;
  /**
   * Once every fault is healed, a new operation must be answered within this many milliseconds.
   * If omitted, this is not checked.
   */
  readonly recovers?: number;
  /**
   * Milliseconds after which the cluster must have settled, once every fault is healed and clients
   * send nothing more. The rules' `end` is called then. If omitted, `end` is called while clients
   * and members are still active.
   */
  readonly settles?: number;
}

/** The name of the rule defined by `Protocol.recovers`. */
export const RECOVERS = 'recovers';

/** Counted in `sometimes` for each write. */
export const WRITES = 'a member writes to its disk';

/** Returns its argument, and infers its types. */
export function defineProtocol<M extends ProtocolMessage, S>(
  protocol: Protocol<M, S>,
): { member(ports: ProtocolPorts): ProtocolMember<M, S> } & Protocol<M, S> {
  return protocol;
}

/** Creates the error that a rule throws. `message` says what was observed, and at which members. */
export function violation(rule: string, message: string): Violation {
  return new Violation(rule, message);
}
