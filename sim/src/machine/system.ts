/**
 * A user's system for the simulator: a state machine, its clients' operations, and a model that
 * defines the valid answers. Errors in it are reported by type: a state machine that violates its
 * contract is a finding (S22, S20, S19, S18), an error in a workload or model is a UserMistake,
 * which says nothing about the cluster.
 */

import type { Model } from '../../../packages/check/src/index.ts';
import { type Digest, decodeOrThrow, encode } from '../../../packages/codec/src/index.ts';
import {
  checkInput,
  type InputKind,
  type ReadMode,
  type StateMachine,
} from '../../../packages/replica/src/index.ts';
import type { PlayOptions, RunResult } from '../engine/result.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import type { Plan, WrittenCall } from '../plan/plan.ts';
import { isSearchSeed, type PlannedCall } from '../plan/search.ts';
import { failingIfRefused } from '../time/access.ts';
import type { Root } from '../time/random.ts';
import { shown } from '../values/show.ts';
import type { FindingIdentity } from '../violations/identity.ts';
import { Violation } from '../violations/violation.ts';
import type { Application } from './application.ts';

/**
 * The next operation of a client. The model gets `f`, `input` and the output; the state machine
 * gets the command or query.
 */
export type UserOperation = {
  readonly f: string;
  /** Plain data. Default: the command, or the query. */
  readonly input?: unknown;
  /**
   * Converts the state machine's answer to the output for the model. Default: the answer itself.
   */
  output?(answer: unknown): unknown;
  /** @internal If false, the operation is left out of the history. */
  readonly isChecked?: boolean;
  /** @internal What the log holds of the command, if that is not all of it. */
  readonly logged?: unknown;
} & (
  | { readonly command: unknown; readonly query?: undefined }
  /** By default, `mode` is drawn from the plan's mix of read modes. */
  | { readonly command?: undefined; readonly query: unknown; readonly mode?: ReadMode }
);

/**
 * Random values for a workload, which depend on the run's seed, the client and the number of
 * earlier draws.
 */
export interface UserDraw {
  /** The number of the operation, unique in the whole run, for values that identify their write. */
  readonly id: number;
  /** The number of the client, counted from 0. */
  readonly client: number;
  /** Uniform in [lowest, highest]. */
  integer(lowest: number, highest: number): number;
  /** True with this probability, 0 to 1. */
  chance(probability: number): boolean;
  pick<T>(from: readonly T[]): T;
  /** One of the names, by relative weight. */
  weighted<Name extends string>(weights: Readonly<Record<Name, number>>): Name;
  /** `k0`, `k1`, ... with the number and skew in the plan. */
  key(): string;
  /** @internal The weights that the scenario gives to the operations, if it gives any. */
  readonly mix?: Readonly<Record<string, number>> | undefined;
}

export interface AppliedCommand {
  readonly index: number;
  readonly time: number;
  readonly command: unknown;
  readonly answer: unknown;
  /** How many commands follow this one in the same log entry, if that is known in advance. */
  readonly trailing?: number;
}

export interface AnsweredQuery {
  /** The log index of the state that gave the answer. */
  readonly index: number;
  readonly query: unknown;
  readonly answer: unknown;
}

/** One client of the workload, with its state. */
export interface UserClient {
  next(draw: UserDraw): UserOperation;
  /** Called when an operation of this client was acknowledged with this output. */
  learn?(operation: { readonly f: string; readonly input: unknown }, output: unknown): void;
  /** @internal For scripted calls: when the next one is due in µs, or Infinity after the last. */
  nextAt?(): number;
}

export interface UserSystem {
  /** Creates a new state machine in its initial state at each call. */
  readonly machine: () => StateMachine;
  /** Creates a new client for each number, since a client's state must not outlive a run. */
  readonly workload: (client: number) => UserClient;
  readonly model: Model;
  /**
   * If true, the model's inputs, which must be objects, contain `time`: the cluster time (ms) at
   * the operation's log index, from the timestamps of the entries. Operations that are not in the
   * log are left out of the history.
   */
  readonly timed?: boolean;
  /**
   * Milliseconds after which the system must have settled, once every fault is healed and clients
   * write nothing more.
   */
  readonly settles?: number;
  /** Checks the state machine once it has settled. Throws `violation(...)` if it is wrong. */
  settled?(machine: StateMachine): void;
  /** @internal Present for a machine of `defineMachine`. */
  readonly view?: MachineView;
  /**
   * @internal Present for a machine of `defineMachine`: creates machines that check their contract
   * themselves.
   */
  readonly forRun?: (run: RunSetting) => CheckedRun;
  /** @internal It is a definition with tables. */
  readonly hasTables?: boolean;
  /** @internal With tables. */
  readonly withoutCluster?: WithoutCluster;
  /** @internal A faster `model` whose steps change its state. Only its consent is believed. */
  readonly inPlaceModel?: Model;
}

/** @internal In a run with sampled checks, `digest` returns NO_DIGEST, which costs nothing. */
export interface SampledMachine extends StateMachine {
  stateDigest(): Digest;
}

/** @internal Given to the machines of a run with sampled checks. */
export interface Sampling {
  /** Every step of a small state is checked, and only those of a large one are sampled. */
  readonly isClose?: boolean;
  beforeRestore(machine: SampledMachine): void;
}

/** @internal A machine whose digest takes a pass over its whole state. */
export interface SpacedMachine extends SampledMachine {
  /** The size of the state, as it was last measured. */
  readonly stateBytes: number;
}

/** @internal Decides when such machines are hashed, in a run whose checks are not sampled. */
export interface Spacing {
  /** Whether the run leaves out checks of the whole state, since one is large. */
  readonly omitsDigests: boolean;
  digestOf(machine: SpacedMachine): Digest;
  beforeSnapshot(machine: SpacedMachine): void;
  beforeRestore(machine: SpacedMachine): void;
}

/** @internal */
export const NO_DIGEST: Digest = { hi: 0, lo: 0 };

/** @internal What the machines of a run need to know of it. */
export interface RunSetting {
  /** @internal Called for each client command when the first member applies it. */
  readonly onApplied?: (applied: AppliedCommand) => void;
  /**
   * @internal Called with each answer to a query of a `defineMachine` machine. If the query hits a
   * bug that the user has listed as `known`, this is still called, before the error for that bug is
   * thrown.
   */
  readonly onQueried?: (answered: AnsweredQuery) => void;
  /** Whether no member has the earlier version. */
  readonly isUpgraded: () => boolean;
  readonly sampling?: Sampling | undefined;
  readonly spacing?: () => Spacing | null;
  /** With tables: the root of the handlers' random values, and the latest date that is right. */
  readonly root: Root;
  readonly latestDate: () => number;
  readonly limits?: Plan['tables'];
  /**
   * Makes every clock that a handler reads return the cluster's `time`, to test whether clock skew
   * caused a finding.
   */
  readonly isWithoutSkew?: boolean;
  /** The calls that the scenario lists in `workload.calls`, and how many clients send them. */
  readonly written?:
    | { readonly calls: readonly WrittenCall[]; readonly clients: number }
    | undefined;
}

/** @internal An operation that has taken effect, with `trailing` more after it in its entry. */
export interface PlacedOperation {
  readonly f: string;
  readonly input: unknown;
  readonly output: unknown;
  readonly readOnly: boolean;
  readonly trailing: number;
}

/** @internal Runs a search, or the `calls` of a plan. */
export interface WithoutCluster {
  run(plan: Plan, asked?: PlayOptions['record'], breakAt?: number): RunResult;
  /** Returns `Recorded`, which this layer cannot name. */
  record(plan: Plan, asked?: PlayOptions['record']): unknown;
  /** The fewest calls that fail as this plan does. */
  shrink(plan: Plan): { readonly calls: readonly PlannedCall[]; readonly finished: boolean };
  /** Searches for calls that reproduce the finding `wanted`, and ignores all other findings. */
  searchFor(plan: Plan, wanted: FindingIdentity): readonly PlannedCall[] | undefined;
}

/** @internal Returns undefined for a plan that needs a cluster. */
export function withoutClusterFor(plan: Plan, own: object | undefined): WithoutCluster | undefined {
  if (plan.calls === undefined && !isSearchSeed(plan.seed)) return undefined;
  return (own as UserSystem | undefined)?.withoutCluster;
}

/** @internal The machines and clients of one run. */
export interface CheckedRun extends Pick<UserSystem, 'machine' | 'workload'> {
  /** Whether sampling has left any step of a definition unchecked. */
  hasSkippedChecks?(): boolean;
  /** Creates the earlier version, on which members start. */
  readonly before?: () => StateMachine;
  /** If checks were left out: creates the machine that applies the whole log at the end. */
  readonly replay?: () => SampledMachine;
  /** With tables: the input of an operation for the model, since cluster time does not tell it. */
  readonly inputAt?: (operation: PlacedOperation, index: number) => object;
  /** With tables. */
  readonly application?: Application;
  /** With a class: how often it has met some situations. */
  readonly counts?: Readonly<Record<string, number>>;
  /** With a class: its schemas, once an instance has been created. */
  inputSchemas?(): StateMachine['inputSchemas'];
  /** Closes the machines that own a directory. */
  close?(): void;
  observed(): Pick<RunResult, 'handlers' | 'warnings'>;
}

/** The code with which an earlier version of a machine stops at a snapshot of a later one. */
export const NEWER_MACHINE = 'NEWER_MACHINE';

/** Shows in the user's terms what histories hold as JSON forms, and logs and snapshots as bytes. */
export interface MachineView {
  /** An operation with the JSON form of its input: `book({"seat":3})`. */
  call(f: string, input: unknown): string;
  /** The output of an operation: `true`, or `rejected: TAKEN`. */
  result(output: unknown): string;
  /** Like `call`, for a command of the log or a query. */
  request(request: unknown): string;
  /** Like `result`, for what the state machine returned. */
  answer(answer: unknown): string;
  /** @internal With tables: the timers and commands of an entry that this machine has applied. */
  entry?(machine: StateMachine, index: number): readonly RanStep[];
  /** The state of a member's machine. It must not be changed. */
  state(machine: StateMachine): unknown;
}

/** Adds the cluster time to the input of an operation, for a history. */
export type WithTime = (input: unknown, time: number) => object;

/** Returns null unless the system is timed. The input of a definition need not be an object. */
export function withTimeOf({ timed, view }: UserSystem): WithTime | null {
  if (timed !== true) return null;
  return (input, time) => (view === undefined ? { ...(input as object), time } : { input, time });
}

export function snapshotOf(machine: Pick<StateMachine, 'snapshot'>): unknown[] {
  return [...{ [Symbol.iterator]: () => machine.snapshot() }];
}

/** Returns what the machine's method gets for an input of the workload, which must be valid. */
export function acceptedInput(machine: StateMachine, kind: InputKind, input: unknown): unknown {
  if (machine.inputSchemas === undefined) return input;
  const checked = checkInput(machine, kind, input);
  if (!checked.ok)
    throw new UserMistake(
      `inputSchemas refuses the workload's ${shown(input, 100)}. ${checked.reason}`,
    );
  // A command passes through the log, so it shares no object with its schema.
  return kind === 'command' ? decodeOrThrow(encode(checked.value)) : checked.value;
}

/** Runs the user's code; `what` is the beginning of the error message if it throws. */
export function runUserCode<T>(what: string, action: () => T): T {
  try {
    return failingIfRefused(action, 'I/O');
  } catch (thrown) {
    if (thrown instanceof UserMistake || thrown instanceof Violation) throw thrown;
    throw new UserMistake(`${what} threw`, thrown);
  }
}

/** A timer or command of an entry, for display. */
export interface RanStep {
  readonly text: string;
  /** The number of effects that the step has emitted. */
  readonly effects: number;
}
