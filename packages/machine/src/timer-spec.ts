/** A timer as a definition declares it, and after its validation. */
import { fail, fieldsOf, functionOf } from './spec-checks.ts';
import type { Key } from './tables/rows/keys.ts';
import type { Table } from './tables/table.ts';
import type { HandlerContext } from './types.ts';

/** Acts at a time that follows from the state. */
export interface Timer<State, Context = HandlerContext> {
  /** When `run` is due, or undefined for never. Called after every command. */
  readonly at: (state: State) => number | undefined;
  /**
   * Changes the state so that `at` moves on. With tables, `time` is the current one. Otherwise it
   * is what `at` returned, unless that had passed by then.
   */
  readonly run: (state: State, context: Context) => void;
  /** Only a timer that runs row by row has a table. */
  readonly table?: undefined;
}

/** The names of the indexes whose keys are numbers. */
type DeadlineIndexes<Indexes> = {
  [Name in keyof Indexes]: Indexes[Name] extends number ? Name : never;
}[keyof Indexes];

/** Runs once for each row of a table whose deadline has come. */
export type RowTimer<State, Context = HandlerContext> = {
  [Name in keyof State]-?: State[Name] extends Table<infer K, infer Row, infer Indexes>
    ? {
        readonly table: Name;
        /** An index of that table, whose key is the deadline. */
        readonly index: DeadlineIndexes<Indexes>;
        /** A transaction of its own. It must delete the row, or move or clear the deadline. */
        readonly run: (
          state: State,
          due: { readonly key: K; readonly row: Row },
          context: Context,
        ) => void;
      }
    : never;
}[keyof State];

export interface TimerSpec {
  readonly at: (state: object) => number | undefined;
  /** The arguments after the state are those of `Timer` or `RowTimer`. */
  run(state: object, ...rest: unknown[]): void;
  /** For a timer that runs row by row: the names under which handlers read its table and index. */
  readonly rows?: { readonly table: string; readonly index: string };
}

export function timerOf(path: string, value: unknown): TimerSpec {
  const { at, run, table, index } = fieldsOf(path, value, ['table', 'index', 'at', 'run']);
  if (table === undefined && index === undefined)
    return { at: functionOf(`${path}.at`, at), run: functionOf(`${path}.run`, run) };

  if (at !== undefined)
    fail(`${path} takes its deadlines from an index, so it cannot have at() too: remove at`);
  if (typeof table !== 'string' || typeof index !== 'string')
    fail(`${path} needs the names of a table and of its index: table: 'orders', index: 'payBy'`);
  const firstDeadline = (state: object): number | undefined => {
    const { by } = (state as Record<string, Table<Key, unknown, Record<string, Key>>>)[table]!;
    const [first] = by[index]!.indexKeys({ limit: 1 });
    return first === undefined ? undefined : typeof first === 'number' ? first : -Infinity;
  };
  return { at: firstDeadline, run: functionOf(`${path}.run`, run), rows: { table, index } };
}

/** Refuses a timer that runs row by row, for a definition or model that has no tables. */
export function assertNoRowTimers(timers: ReadonlyMap<string, TimerSpec>): void {
  for (const [name, { rows }] of timers) {
    if (rows !== undefined)
      fail(
        `timers.${name} names a table, but the state has none: replace table and index with a function at(state) that returns the next deadline`,
      );
  }
}
