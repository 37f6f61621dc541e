/** A timer as a definition declares it. */
import { fieldsOf, functionOf } from './spec-checks.ts';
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
}

export function timerOf(path: string, value: unknown): Timer<object> {
  const { at, run } = fieldsOf(path, value, ['at', 'run']);
  return { at: functionOf(`${path}.at`, at), run: functionOf(`${path}.run`, run) };
}
