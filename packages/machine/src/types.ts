/** The types of a definition, and how they reach the caller. */
import type { ReadMode } from 'seedraft/replica';
import type { BuiltInRejection, RejectedError, Rejection } from './rejection.ts';
import type { Schema } from './schema.ts';
import type { Key } from './tables/rows/keys.ts';
import type { Table } from './tables/table.ts';

export interface HandlerContext {
  /**
   * With tables: the leader's date, in milliseconds since 1970. Otherwise cluster time: the
   * milliseconds for which the cluster has run, counted from 0. Neither ever decreases.
   */
  readonly time: number;
}

type InputOf<S> = S extends Schema<infer Input, unknown> ? Input : undefined;
type OutputOf<S> = S extends Schema<unknown, infer Output> ? Output : undefined;

/** A command or a query. One without input may be given as its `run` function alone. */
export interface Handler<State, S = unknown> {
  /** Any Standard Schema. Default: the operation takes no input. */
  readonly input?: S;
  /** Must be synchronous, and without tables deterministic. A command changes `state` in place. */
  readonly run: (state: State, input: OutputOf<S>, context: HandlerContext) => unknown;
  /** Inputs for the simulator, in place of those that it draws from the schema. */
  readonly examples?: readonly NoInfer<InputOf<S>>[];
  /** The command never makes the state larger, so it is accepted while the state is full. */
  readonly neverGrows?: boolean;
}

export type Handlers<State, Schemas> = {
  readonly [Name in keyof Schemas]: Handler<State, Schemas[Name]> | Handler<State>['run'];
};

/** Acts at a time that follows from the state. */
export interface Timer<State> {
  /** When `run` is due, or undefined for never. Called after every command. */
  readonly at: (state: State) => number | undefined;
  /**
   * Changes the state so that `at` moves on. With tables, `time` is the current one. Otherwise it
   * is what `at` returned, unless that had passed by then.
   */
  readonly run: (state: State, context: HandlerContext) => void;
}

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

export interface MachineOptions<State> {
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
  /** Creates the initial state, an object. */
  readonly state: () => State;
  readonly timers?: Readonly<Record<string, Timer<NoInfer<State>>>>;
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
}

export interface QueryOptions extends CallOptions {
  /** Default `linearizable`. */
  readonly mode?: ReadMode;
}

export type Methods<All, Options> = {
  readonly [Name in keyof All]: undefined extends Input<All[Name]>
    ? (input?: Input<All[Name]>, options?: Options) => Promise<Result<All[Name]>>
    : (input: Input<All[Name]>, options?: Options) => Promise<Result<All[Name]>>;
};
