/**
 * How an effect ends without a result: it is cancelled, reaches a bound, or fails for good. That
 * only marks its row. The effect waits on until a command has taken the abandonment, or a result that was already
 * on its way. Both delete the row, so exactly one of them takes effect.
 *
 * Each attempt of such an effect is counted in its row before it starts. So no change of the leader
 * can exceed `maxAttempts`, and an effect without a counted attempt has certainly not run.
 */
import type { AbandonReason, EffectSpec } from '../../effect-spec.ts';
import { AFTER, decodeKey, encodeKey, endOfKey } from '../rows/keys.ts';
import { layoutOf, type RowView } from '../rows/layout.ts';
import type { Transaction } from '../transactions/transaction.ts';
import {
  type Bounds,
  countFailedRun,
  countLoss,
  type EffectRow,
  type Emitted,
  effectsIn,
  failuresOf,
  removeEffect,
  SHARED_OWNER,
} from './effects.ts';
import { isInDoubt } from './pause.ts';

const { entries } = layoutOf('$effects');
const EXPIRY = entries + encodeKey('expiry');
const HANDLE = entries + encodeKey('handle');

/** The bounds that the row of an effect with `onAbandoned` gets. */
export function boundsOf({ maxAttempts, maxAge }: EffectSpec, emittedAt: number): Bounds {
  return {
    ...(maxAttempts !== undefined && { maxAttempts }),
    ...(maxAge !== undefined && { expiresAt: emittedAt + maxAge }),
  };
}

function abandon(
  transaction: Transaction,
  row: EffectRow,
  reason: AbandonReason,
  time: number,
): void {
  const mayHaveRun =
    row.attempts !== 0 || isInDoubt(transaction, row.possibleSince ?? row.emittedAt);
  row.abandoned = { reason: reason === 'final' ? 'maxAttempts' : reason, mayHaveRun };
  if (reason === 'final') row.isFinal = true;
  row.dueAt = time;
}

/** What the `onAbandoned` command gets besides the input, if the effect is abandoned. */
export const abandonmentOf = ({ abandoned, isFinal }: Emitted): Emitted['abandoned'] =>
  abandoned && isFinal ? { ...abandoned, reason: 'final' } : abandoned;

/** Whether an abandoned effect has ceased to wait for a result that its command has refused. */
export const isPastBound = (row: EffectRow, date: number): boolean =>
  row.abandoned?.reason !== 'cancelled' ||
  failuresOf(row) >= (row.maxAttempts ?? Infinity) ||
  date >= (row.expiresAt ?? Infinity);

const hasNoAttemptLeft = ({ attempts = 0, maxAttempts = Infinity }: EffectRow): boolean =>
  attempts >= maxAttempts;

/**
 * Cancels the stored effects with this name and handle, and returns their number. `ending` is the
 * effect whose own result or abandonment the transaction takes.
 */
export function cancelEffects(
  transaction: Transaction,
  {
    name,
    handle,
    ending,
    limit,
  }: { name: string; handle: string; ending: string | undefined; limit: number },
  time: number,
): number {
  // A scan of the index would recompute the keys of all effects that the transaction has read.
  const prefix = HANDLE + encodeKey([name, handle]);
  const next = (from: string): string | undefined => transaction.seekStored(from, prefix + AFTER);
  let count = 0;
  for (
    let entry = next(prefix);
    entry !== undefined && count + 1 <= limit;
    entry = next(`${entry}\0`)
  ) {
    const key = decodeKey(entry, prefix.length) as string;
    const row = effectsIn(transaction).get(key)!;
    if (key === ending || row.abandoned !== undefined) continue;
    abandon(transaction, row, 'cancelled', time);
    count += 1;
  }
  return count;
}

/** Yields the effects that have a `maxAge` and are not abandoned, by the date of their expiry. */
export function* inOrderOfExpiry(view: RowView): Generator<[key: string, expiresAt: number]> {
  const next = (from: string): string | undefined => view.seek(from, EXPIRY + AFTER, false);
  for (let entry = next(EXPIRY); entry !== undefined; entry = next(`${entry}\0`)) {
    const key = decodeKey(entry, endOfKey(entry, EXPIRY.length)) as string;
    yield [key, decodeKey(entry, EXPIRY.length) as number];
  }
}

/** Abandons the effect if it has reached its `maxAge`. */
export function expireEffect(transaction: Transaction, key: string, time: number): void {
  const row = effectsIn(transaction).get(key);
  if (row === undefined || row.abandoned !== undefined || time < (row.expiresAt ?? Infinity))
    return;
  // An attempt that is aborted reports no failure of its own.
  if (row.attempts! > failuresOf(row)) countFailedRun(transaction, key, row, time);
  abandon(transaction, row, 'maxAge', time);
}

/** Counts an attempt, and returns whether it may start. Each number is granted only once. */
export function beginAttempt(
  transaction: Transaction,
  key: string,
  attempt: number,
  time: number,
): boolean {
  expireEffect(transaction, key, time);
  const row = effectsIn(transaction).get(key);
  if (row === undefined || row.abandoned !== undefined || row.attempts !== attempt - 1)
    return false;
  // The last attempt has no recorded end if its leader was lost.
  if (hasNoAttemptLeft(row)) abandon(transaction, row, 'maxAttempts', time);
  else row.attempts = attempt;
  return row.abandoned === undefined;
}

/** Uncounts the last attempt, which its leader has not started and never will. */
export function giveBackAttempt(transaction: Transaction, key: string, attempt: number): void {
  const row = effectsIn(transaction).get(key);
  if (row?.attempts === attempt && row.abandoned === undefined) row.attempts = attempt - 1;
}

/**
 * Call this after a failure is recorded. An effect that was emitted without `onAbandoned` comes
 * under the bounds of `effect` here, so that a deployment can end an effect that is stuck.
 */
export function adoptBounds(row: EffectRow, effect: EffectSpec | undefined): void {
  if (row.attempts !== undefined || effect?.onAbandoned === undefined) return;
  const { owner = SHARED_OWNER, emittedAt } = row;
  Object.assign(row, { owner, attempts: failuresOf(row) }, boundsOf(effect, emittedAt));
}

/** Abandons an effect whose last attempt has failed. Without `onAbandoned`, it then ends at once. */
export function abandonIfOver(
  transaction: Transaction,
  key: string,
  isFinal: boolean,
  time: number,
): void {
  const row = effectsIn(transaction).get(key)!;
  if (!isFinal && !hasNoAttemptLeft(row)) return;
  abandon(transaction, row, isFinal ? 'final' : 'maxAttempts', time);
  if (row.attempts !== undefined) return;
  countLoss(transaction, { ...row, attempts: failuresOf(row) });
  removeEffect(transaction, key);
}
