/**
 * Stores whether all effects are paused, by an operator or by a restore.
 *
 * An abandoned effect tells its handler whether it may have run (`mayHaveRun`). After a restore, the
 * count of attempts cannot tell: the original cluster went on after the backup was taken. It may have
 * run the waiting effects, those of timers that are due before effects are resumed here, and all that
 * their result commands emit. Such effects are *in doubt*, and count as possibly run.
 */
import type { Transaction } from '../transactions/transaction.ts';
import { countOf, rowOfCount, setCount } from './tables.ts';

const PAUSED = 'effects are paused';
const IN_DOUBT_UNTIL = 'effects in doubt until';

/**
 * The values of `PAUSED`. Below feature level 6, an operator's pause was stored like that of a
 * restore, so it counts as one.
 */
const PAUSE = { none: 0, afterRestore: 1, byOperator: 2 };

export const PAUSE_ROW = rowOfCount(PAUSED);

export const arePaused = (transaction: Transaction): boolean =>
  countOf(transaction, PAUSED) !== PAUSE.none;

const isAfterRestore = (transaction: Transaction): boolean =>
  countOf(transaction, PAUSED) === PAUSE.afterRestore;

/** `date` is the earliest at which an effect could have been emitted. */
export function isInDoubt(transaction: Transaction, date: number): boolean {
  const until = countOf(transaction, IN_DOUBT_UNTIL);
  return isAfterRestore(transaction) || (until > 0 && date <= until);
}

export function pauseAfterRestore(transaction: Transaction): void {
  setCount(transaction, PAUSED, PAUSE.afterRestore);
}

export function pauseByOperator(transaction: Transaction): void {
  if (arePaused(transaction)) return;
  setCount(transaction, PAUSED, PAUSE.byOperator);
}

export function resume(transaction: Transaction, time: number): void {
  if (isAfterRestore(transaction)) setCount(transaction, IN_DOUBT_UNTIL, time);
  setCount(transaction, PAUSED, PAUSE.none);
}
