/** Decides whether the state has room for what a command or timer adds to it. */
import { Rejection } from '../../rejection.ts';
import { bytesOfScope, KEYS_FILL_STATE, OWN_KEYS_TOO_LARGE } from '../built-in/idempotency-keys.ts';
import { bytesOfBuiltIn, reading } from '../built-in/tables.ts';
import type { AppliedRows } from '../rows/applied-rows.ts';
import type { RowView } from '../rows/layout.ts';
import { STATE_LIMIT } from './answers.ts';
import { BuiltInAnswer, type Outcome, type Task } from './executor.ts';

/** One caller's idempotency keys may take this fraction of the state's free space. */
const CALLER_SHARE = 1 / 4;
/** Timers may exceed the size limit by this fraction of the state, so that expiry keeps working. */
const TIMER_SHARE = 1 / 10;
/**
 * The minimum quota. It keeps a caller with few keys from being blamed when rows fill the state.
 */
const MIN_SHARE_BYTES = 32 << 10;

const exceeds = (bytes: number, share: number): boolean => bytes > Math.max(MIN_SHARE_BYTES, share);

export class Quota {
  readonly #applied: AppliedRows;
  readonly #isFull: boolean;
  readonly #freeBytes: number;

  constructor(applied: AppliedRows, isFull: boolean, freeBytes = Infinity) {
    this.#applied = applied;
    this.#isFull = isFull;
    this.#freeBytes = freeBytes;
  }

  /** Returns null if the outcome may be kept. `view` holds the rows before the task. */
  refusalFor(task: Task, outcome: Outcome, view: RowView): Rejection | null {
    if (task.kind === 'timer' && outcome.growth > 0)
      return exceeds(-this.#freeBytes, TIMER_SHARE * this.#applied.bytes) ? STATE_LIMIT : null;
    if (task.kind !== 'command' || !addsToState(task, outcome)) return null;
    return this.#isFull ? STATE_LIMIT : this.#refusalOfKey(task, outcome, view);
  }

  #refusalOfKey({ call, record }: Task, outcome: Outcome, view: RowView): Rejection | null {
    if (call?.key === undefined || !record?.taskFor(outcome)) return null;
    const free = this.#freeBytes;
    // Calls without a caller get a larger quota, since all servers may share one operator's token.
    const share = call.caller === undefined ? free : CALLER_SHARE * free;
    if (exceeds(bytesOfScope(reading(view), call.key[0]), share)) return OWN_KEYS_TOO_LARGE;

    // A guest can evade that quota with new ids, so rejected commands also have a global limit.
    const isRejected = outcome.failure !== null || outcome.returned instanceof Rejection;
    return isRejected && exceeds(bytesOfBuiltIn(this.#applied, '$keys'), free)
      ? KEYS_FILL_STATE
      : null;
  }
}

/** The result of an effect is never refused, since the effect has already happened. */
function addsToState({ call }: Task, { returned, growth }: Outcome): boolean {
  if (call?.effect !== undefined || returned instanceof BuiltInAnswer) return false;
  return call?.key === undefined ? growth > 0 : growth >= 0;
}
