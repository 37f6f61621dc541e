/**
 * The config of a machine of `defineMachine`. Its workload and model are typed by the definition.
 */

import type { KnownFinding, ScenarioInput, UserDraw, Waivers } from '../../../../sim/src/index.ts';
import type { Model } from '../../../check/src/index.ts';
import type {
  HandlerContext,
  Input,
  MachineDefinition,
  ParsedInput,
  Rejection,
  Rejections,
  Result,
  Table,
  Timer,
} from '../../../machine/src/index.ts';
import type { ReadMode } from '../../../replica/src/index.ts';

// biome-ignore lint/suspicious/noExplicitAny: no other type admits every instance of a generic one.
type Any = any;

export interface AnyCaller {
  readonly id: string | number;
  readonly [field: string]: Any;
}

type Call<All, Options = unknown> = {
  [F in keyof All]: {
    readonly f: All[F] extends { readonly internal: true } ? never : F;
    /** Default: the caller that was picked for this client. Pass undefined to call without one. */
    readonly caller?: AnyCaller | undefined;
  } & Options &
    (undefined extends Input<All[F]>
      ? { readonly input?: Input<All[F]> }
      : { readonly input: Input<All[F]> });
}[keyof All];

type Completed<All> = {
  [F in keyof All]: { readonly f: F; readonly input: Input<All[F]> } & (
    | { readonly result: Result<All[F]>; readonly rejection?: undefined }
    | ([Rejections<All[F]>] extends [never]
        ? never
        : { readonly result?: undefined; readonly rejection: Rejections<All[F]> })
  );
}[keyof All];

/** Generates a call from the schemas, as the default workload does. `f` selects the operation. */
interface Drawn<All> {
  (): Call<All>;
  <F extends keyof All>(f: F): Call<Pick<All, F>>;
}

type RowChange<State> = {
  [Name in keyof State]: State[Name] extends Table<infer Key, infer Row, Any>
    ? {
        readonly table: Name;
        readonly key: Key;
        readonly before: Row | undefined;
        readonly after: Row | undefined;
      }
    : never;
}[keyof State];

type Called<All> = {
  [F in keyof All]: {
    readonly f: F;
    readonly timer?: undefined;
    /** The input as the handler received it, after parsing by its schema. */
    readonly input: ParsedInput<All[F]>;
    /** The result is undefined if the call was rejected. */
    readonly result: Result<All[F]> | undefined;
  };
}[keyof All];

/** An effect, as a rule sees it. */
export interface RuledEffect {
  readonly name: string;
  /** The input as it was emitted. */
  readonly input: Any;
  readonly key: string;
  /** This is set once the effect was cancelled, has reached a bound, or has failed for good. */
  readonly abandoned: 'cancelled' | 'maxAttempts' | 'maxAge' | 'final' | undefined;
}

/** What a rule gets: a command, a query or a run of a timer. */
type RuledStep<State, All> = (
  | Called<All>
  | {
      readonly f?: undefined;
      readonly timer: string;
      /** The key of the row, if the timer runs row by row. */
      readonly key?: Any;
      readonly input?: undefined;
      readonly result?: undefined;
    }
) & {
  readonly caller?: { readonly id: Any; readonly [field: string]: Any };
  readonly rejection?: Rejection;
  readonly time: number;
  /** The state before and after the step, to be read as in a query. */
  readonly before: State;
  readonly after: State;
  /** The rows that the step added, changed or deleted. */
  readonly changes: readonly RowChange<State>[];
  /** The effects that the step emitted. */
  readonly emitted: readonly RuledEffect[];
  /** The effects that were pending before the step, except the one whose outcome the step takes. */
  readonly pending: readonly RuledEffect[];
  /** This is set if the step is a result command that was rejected, or that changed nothing. */
  readonly discarded: (RuledEffect & { readonly result: Any }) | undefined;
};

type StepConditions<State, Commands, Queries> = Readonly<
  Record<
    string,
    (step: unknown extends Commands ? Any : RuledStep<State, Commands & Queries>) => boolean
  >
>;

/** A simulated client. */
interface Client<Commands, Queries> {
  /** Returns the next operation. All randomness must come from `draw` and `drawn`. */
  next(
    draw: UserDraw,
    drawn: Drawn<Commands & Queries>,
  ): Call<Commands> | Call<Queries, { readonly mode?: ReadMode }>;
  /** Called when an operation of this client has got its result or its rejection. */
  learn?(operation: Completed<Commands> | Completed<Queries>): void;
}

export interface AnyClient {
  next(
    draw: UserDraw,
    drawn: (f?: string) => object,
  ): {
    readonly f: string;
    readonly input?: unknown;
    readonly caller?: unknown;
    readonly mode?: ReadMode;
  };
  learn?(operation: object): void;
}

/** With tables, a model's handlers also get `caller` and `emit`. Emitted effects are ignored. */
interface ModelContext extends HandlerContext {
  readonly caller: Any;
  readonly emit: Any;
  /** Each function returns the number of effects that the machine has cancelled under that key. */
  readonly cancel: Any;
}

type Rules<State, All> = {
  readonly [F in keyof All]: (
    state: State,
    input: ParsedInput<All[F]>,
    context: ModelContext,
  ) => Result<All[F]> | Rejection;
};

interface ModelTimerContext extends Omit<ModelContext, 'caller'> {
  /** If the machine's timer runs row by row: the key of the row for which it has run. */
  readonly key: Any;
}

/** A simpler machine that gives the right results. Queries that it lacks are not checked. */
interface Specification<State, Commands, Queries> {
  readonly state: () => State;
  readonly commands: Rules<NoInfer<State>, Commands>;
  readonly queries?: Partial<Rules<NoInfer<State>, Queries>>;
  readonly timers?: Readonly<Record<string, Timer<NoInfer<State>, ModelTimerContext>>>;
}

export type AnySpecification = Specification<Any, Any, Any>;
export type AnyDefinition = MachineDefinition<Any, Any, Any>;

/** The configuration that tests a machine of `defineMachine`. Only `machine` is needed. */
export interface DefinitionConfig<
  State extends object = Any,
  Commands = Any,
  Queries = Any,
  ModelState = Any,
> {
  readonly machine: MachineDefinition<State, Commands, Queries>;
  /** An earlier version. Members start on it, and are upgraded one by one during each run. */
  readonly before?: AnyDefinition;
  /** Creates a client for each number. Default: inputs are drawn from the schemas. */
  readonly workload?: (client: number) => Client<NoInfer<Commands>, NoInfer<Queries>>;
  /**
   * Decides which results are correct. The default is a single copy of the machine itself, which
   * cannot detect mistakes in the machine's logic.
   */
  readonly model?: Specification<ModelState, NoInfer<Commands>, NoInfer<Queries>> | Model<Any>;
  /** With tables: conditions that must hold for every command, query and run of a timer. */
  readonly rules?: StepConditions<NoInfer<State>, NoInfer<Commands>, NoInfer<Queries>>;
  /** With tables: conditions that at least one such step of a campaign must meet. */
  readonly sometimes?: StepConditions<NoInfer<State>, NoInfer<Commands>, NoInfer<Queries>>;
  /** With tables: the callers for whom a token can exist in this state. Default: any. */
  readonly callers?: (state: NoInfer<State>) => Iterable<AnyCaller>;
  /** Adds `time` to the inputs that a model of seedraft/check gets. */
  readonly timed?: boolean;
  /** Milliseconds after the last fault and write at which `settled` is called. */
  readonly settles?: number;
  /** Checks the machine once it has settled. Throws `violation(...)` if it is wrong. */
  settled?(machine: { readonly state: NoInfer<State> }): void;
  /** The scenarios that `fuzz` runs by default: objects, files or names. Default: `machine`. */
  readonly scenarios?: readonly (string | ScenarioInput)[];
  /** Known bugs, each with a reason. `fuzz` counts them but does not stop at them. */
  readonly known?: readonly KnownFinding[];
  /** What may stay untested: the name that the verdict prints, and the reason. */
  readonly waive?: Waivers;
}
