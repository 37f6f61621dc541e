/** The types of a definition, and how they reach the caller. */

import type { Schema } from '../../codec/src/index.ts';
import type { ReadMode } from '../../replica/src/index.ts';
import type { Access } from './access.ts';
import type { TimerContext } from './effect-spec.ts';
import type { BuiltInRejection, RejectedError, Rejection } from './rejection.ts';
import type { Key } from './tables/rows/keys.ts';
import type { Table } from './tables/table.ts';
import type { RowTimer, Timer } from './timer-spec.ts';

export interface HandlerContext {
  /**
   * With tables: the leader's date, in milliseconds since 1970. Otherwise cluster time: the
   * milliseconds for which the cluster has run, counted from 0. Neither ever decreases.
   */
  readonly time: number;
}

/** What a query gets. */
export interface QueryContext<Caller = never> extends HandlerContext {
  /** Undefined for a request without a caller's token. */
  readonly caller: Caller | undefined;
}

/** What a command gets. */
export interface CommandContext<Caller = never, Effects = unknown>
  extends QueryContext<Caller>,
    TimerContext<Effects> {}

export type InputOf<S> = S extends Schema<infer Input, unknown> ? Input : undefined;
export type OutputOf<S> = S extends Schema<unknown, infer Output> ? Output : undefined;

/** A command or a query. One without input may be given as its `run` function alone. */
export interface Handler<State, S = unknown, Context = HandlerContext> {
  /** Any Standard Schema. Default: the operation takes no input. */
  readonly input?: S;
  /** Must be synchronous, and without tables deterministic. A command changes `state` in place. */
  readonly run: (state: State, input: OutputOf<S>, context: Context) => unknown;
  /** Inputs for the simulator, in place of those that it draws from the schema. */
  readonly examples?: readonly NoInfer<InputOf<S>>[];
  /** The command never makes the state larger, so it is accepted while the state is full. */
  readonly neverGrows?: boolean;
  /** No client can call this command. It takes the results or abandonments of an effect. */
  readonly internal?: boolean;
  /**
   * With `public`, visitors without a token may call it too. With `server`, no caller or visitor
   * may. Default: callers and your own server.
   */
  readonly access?: Access | undefined;
}

export type Handlers<State, Schemas, Context = HandlerContext> = {
  readonly [Name in keyof Schemas]:
    | Handler<State, Schemas[Name], Context>
    | Handler<State, unknown, Context>['run'];
};

/** Who makes a request. */
export interface CallerOptions<Caller> {
  /** A caller is an object whose `id` never changes. The simulator draws callers from this. */
  readonly schema: Schema<unknown, Caller>;
  /**
   * May do I/O. For a token that is not valid, it throws or returns undefined. If it cannot tell,
   * it returns `reject('TRY_AGAIN', cause)`, and the member logs the cause.
   */
  readonly fromToken: (token: string) => unknown;
  /** Callers for the simulator, in place of those that it draws. */
  readonly examples?: readonly NoInfer<Caller>[];
}

/** The context that each function in `migrate` receives. */
export interface MigrationContext<K = Key> {
  /** The key of the row, or the name of the field. */
  readonly key: K;
  /**
   * Turns a stored `time` into a date. It changes only the cluster times of a definition that had
   * no tables.
   */
  dateOf(time: number): number;
}

/** Converts a row or a field of an earlier version. It must depend on its arguments alone. */
export type Migration<Value = unknown, K = Key> = (
  // biome-ignore lint/suspicious/noExplicitAny: the type of an earlier row is gone.
  value: any,
  version: number,
  context: MigrationContext<K>,
) => Value;

type Migrations<State> = {
  readonly [Name in keyof State]?: State[Name] extends Table<infer K, infer Row, infer _>
    ? Migration<Row, K>
    : Migration<State[Name], Name>;
};

/** Matches a table whatever its keys and indexes are. */
// biome-ignore lint/suspicious/noExplicitAny: keys are given and returned, so none other matches.
export type AnyTable = Table<any, any, any>;

export interface MachineOptions<State, Context = HandlerContext> {
  /** With a name, a data directory or backup refuses to open under another machine. */
  readonly name?: string;
  /** Version of the state's shape, from 1. Default 1. */
  readonly version?: number;
  /**
   * With tables: a function for each table or field whose shape has changed. Otherwise one
   * function, which converts the state in a snapshot of an earlier version.
   */
  // biome-ignore lint/suspicious/noExplicitAny: the type of an earlier state is gone.
  readonly migrate?: ((state: any, version: number) => NoInfer<State>) | NoInfer<Migrations<State>>;
  /** With tables: maps the earlier name of a field or table to its current one, which keeps the data. */
  readonly renamed?: Readonly<Record<string, NoInfer<keyof State>>>;
  /** With tables: the removed fields and tables, so that a new one is not taken for a rename. */
  readonly removed?: readonly string[];
  /** Creates the initial state, an object. */
  readonly state: () => State;
  readonly timers?: Readonly<
    Record<string, Timer<NoInfer<State>, Context> | RowTimer<NoInfer<State>, Context>>
  >;
  /** Conditions that the simulator checks after every command. Members do not run them. */
  readonly invariants?: Readonly<Record<string, (state: NoInfer<State>) => boolean>>;
}

type ReturnOf<H> = H extends { readonly run: (...parameters: never) => infer Result }
  ? Result
  : H extends (...parameters: never) => infer Result
    ? Result
    : never;

/** The input that a caller gives to a handler. */
export type Input<H> = H extends { readonly input: infer S } ? InputOf<S> : undefined;
/** The input as the handler gets it, after its schema. */
export type ParsedInput<H> = H extends { readonly input: infer S } ? OutputOf<S> : undefined;
/** The result that a caller gets from a handler. */
export type Result<H> = Exclude<ReturnOf<H>, Rejection>;

/** The rejections that a handler returns. */
export type Rejections<H> = Extract<ReturnOf<H>, Rejection>;

export type ErrorOf<R> =
  R extends Rejection<infer Code, infer Details> ? RejectedError<Code, Details> : never;
/** The errors with which these handlers reject operations. */
export type Errors<All> = ErrorOf<ReturnOf<All[keyof All]> | BuiltInRejection>;

export interface CallOptions {
  /** Milliseconds. */
  readonly timeout?: number;
  readonly signal?: AbortSignal;
  /**
   * The token of the caller on whose behalf this is called. If the key is there without a token, the
   * call is a visitor's, which reaches only public operations once the definition has a `caller`.
   */
  readonly token?: string | null | undefined;
}

export interface CommandOptions extends CallOptions {
  /** With tables: for 24 hours, a further call with this key only gets the first call's answer. */
  readonly idempotencyKey?: string | undefined;
}

export type LiveOptions = Omit<CallOptions, 'timeout'>;

export interface QueryOptions extends CallOptions {
  /** Default `linearizable`. */
  readonly mode?: ReadMode;
}

type Method<H, Options, Returned> =
  undefined extends Input<H>
    ? (input?: Input<H>, options?: Options) => Returned
    : (input: Input<H>, options?: Options) => Returned;

export type Methods<All, Options> = {
  readonly [Name in keyof All as All[Name] extends { readonly internal: true }
    ? never
    : Name]: Method<All[Name], Options, Promise<Result<All[Name]>>>;
};

/** The operations that a web page can call. */
export type ForPages<All> = {
  [Name in keyof All as All[Name] extends { readonly access: 'server' } ? never : Name]: All[Name];
};

export type LiveMethods<All, Options = LiveOptions> = {
  readonly [Name in keyof All]: Method<
    All[Name],
    Options,
    AsyncIterableIterator<Result<All[Name]>>
  >;
};
