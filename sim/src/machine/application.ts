/**
 * What a run of a definition with tables has besides commands and queries: effects, and live
 * queries. packages/testbed/src/machine/tables draws and checks them.
 */
import type { Operation } from '../../../packages/check/src/index.ts';
import type { About } from '../../../packages/replica/src/index.ts';
import type { HandlerFault } from '../engine/fault.ts';
import type { Stream } from '../time/random.ts';

/** The time that the handlers of a member take, in ms. */
export interface HandlerTime {
  readonly electionTimeout: number;
  readonly faults: ReadonlySet<HandlerFault>;
  readonly random: Stream;
  /** True time, which `spend` advances within an input. */
  now(): number;
  /** Delays the member's further inputs by this time. */
  spend(milliseconds: number): void;
}

/** What a member's clocks show to a handler, in whole ms. */
export interface ClockReading {
  readonly date: number;
  /** The monotonic time since the member's boot. */
  readonly uptime: number;
}

/** The key in a run's `notes` that counts the handlers that have read a clock. */
export const CLOCK_READ = 'handler read a clock';

/** What a member gives its machine, from its boot to its crash. */
export interface MachineHost {
  readonly name: string;
  readonly isUp: boolean;
  /** What is paused in the member's applied state. It is unknown while the member starts. */
  readonly paused?: readonly string[] | undefined;
  /** Without a cluster, handlers take no time. */
  readonly time?: HandlerTime;
  /** How long a planned handover waits for running effects, in ms. It is absent without a cluster. */
  readonly effectGrace?: number;
  /** Absent if the host runs no handlers. */
  readClocks?(): ClockReading;
  /** Runs `action` as an input of the member, after these ms of its clock. */
  after(milliseconds: number, action: () => void): void;
  /** Requests a command without a session. `done` gets its answer, or undefined for none. */
  propose(command: unknown, done: (answer: unknown) => void): void;
  /** The replica's deadline may have moved. */
  wake(): void;
  /** The last announcement of each voter from which one has reached this member. */
  votersHeard(): readonly About[];
  /** Tells a recording what has happened to an effect. `line` is called only if there is one. */
  note(effect: string, line: () => string): void;
}

export interface HostedMachine {
  connect(host: MachineHost): void;
  /** For S23.wake-up: names work that any member could do at this applied index. */
  runnable(index: number, servesQueries: boolean): string | null;
  /** Whether the machine surely lets a leader run commands. An idle one has applied its log. */
  mayEvaluate(isIdle: boolean): boolean;
  /** Whether a handover may be waiting for running effects. */
  isFinishingEffects(): boolean;
  /** Like `runnable`, for a leader that may evaluate. Timers count only with `mayTick`. */
  runnableAsLeader(mayTick: boolean): string | null;
}

type End = { readonly error: Error | null };

/** The `LivePort` of packages/machine, on the engine of a simulated client. */
export interface LiveClient {
  read(
    query: unknown,
    done: (outcome: { readonly index: number; readonly value: unknown } | End) => void,
  ): () => void;
  watch(
    query: unknown,
    onEvent: (index: number, value: unknown) => void,
    onEnd: (end: End | null) => void,
  ): () => void;
  after(milliseconds: number, action: () => void): () => void;
  lastIndex(): number;
}

/** What a healed cluster still has to do. */
export interface Backlog {
  /** The number of items that are not done. */
  left(): number;
  /** The ms for which the next may wait in a cluster that works. */
  wait(): number;
  /** Names one that is not done. */
  describe(): string;
}

/** A command that a member has proposed: the result of an effect. */
export interface InternalCommand extends Pick<Operation, 'f' | 'input' | 'output'> {
  readonly index: number;
  /** The number of commands after it in its entry. */
  readonly trailing: number;
}

export interface Application {
  /** Those that have taken effect, in the order of the log. */
  readonly internalCommands: readonly InternalCommand[];
  /** Whether its workload is drawn, so that any further client may send commands. */
  readonly isDrawn: boolean;
  /** A client has drawn this query, and may follow it too. */
  offer(client: number, query: unknown, port: LiveClient): void;
  /** From now on effects end soon, and succeed. */
  heal(): void;
  /** The effects that wait now. */
  effects(): Backlog;
  /** The live queries whose clients lack the result that they have now. */
  liveQueries(): Backlog;
  /** The cases that S30 to S33 have checked. */
  checks(): Record<string, number>;
}
