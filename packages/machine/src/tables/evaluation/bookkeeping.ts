/** The transactions on the built-in tables. They run none of the user's code. */
import { cutText } from '../../../../codec/src/index.ts';
import { reject } from '../../rejection.ts';
import type { Spec } from '../../spec.ts';
import type { HandlerContext } from '../../types.ts';
import { decodeWritten } from '../../values/cbor.ts';
import { abandonIfOver, abandonmentOf, adoptBounds } from '../built-in/abandonment.ts';
import { addSalt } from '../built-in/effect-keys.ts';
import {
  countLoss,
  type EffectRow,
  effectsIn,
  postponeEffect,
  removeEffect,
  retryEffect,
  TOO_MANY_EFFECTS,
} from '../built-in/effects.ts';
import {
  bytesOfKey,
  deleteExpired,
  KEYS_FILL_STATE,
  OWN_KEYS_TOO_LARGE,
  storeAnswer,
} from '../built-in/idempotency-keys.ts';
import { pauseAfterRestore, pauseByOperator, resume } from '../built-in/pause.ts';
import { hasKey } from '../keyed-calls.ts';
import type { Call, EffectsRequest, EndOfRun } from '../operations.ts';
import type { Transaction } from '../transactions/transaction.ts';
import {
  answerOf,
  describeThrown,
  MAX_MESSAGE_LENGTH,
  MISFIT,
  RetriesExhausted,
  STATE_LIMIT,
} from './answers.ts';
import { BuiltInAnswer, type Outcome, type Recording, type Task } from './executor.ts';

/** These refusals say nothing about the call, so they are not its outcome. */
const TRANSIENT: readonly unknown[] = [
  STATE_LIMIT,
  TOO_MANY_EFFECTS,
  OWN_KEYS_TOO_LARGE,
  KEYS_FILL_STATE,
];
/** An upper bound for an effect's row, index entries and counters, without its input and error. */
const EFFECT_BYTES = 2048;
const PAGE = { rows: 1000, bytes: 1 << 20 };

function task(
  name: 'record' | 'expiry' | 'pause' | 'salt',
  time: number,
  run: (transaction: Transaction) => unknown,
): Task {
  return {
    kind: 'bookkeeping',
    name,
    time,
    mode: 'write',
    run: (_, transaction) => void run(transaction),
  };
}

export const expiryTask = (time: number, bytes: number): Task =>
  task('expiry', time, (transaction) => deleteExpired(transaction, time, bytes / 2));

/**
 * Pauses effects after a restore. The original cluster may already have run the waiting effects, as
 * well as those that timers will now emit a second time.
 */
export const pauseTask = ({ effects }: Spec, time: number): Task =>
  task('pause', time, (transaction) => {
    if (effects.size > 0 || effectsIn(transaction).size > 0) pauseAfterRestore(transaction);
  });

export const saltTask = (time: number): Task => task('salt', time, addSalt);

/**
 * Describes how the outcome of a call is recorded. Returns undefined unless the call has an
 * idempotency key or delivers the result of an effect.
 */
export function recordingOf(spec: Spec, call: Call, time: number): Recording | undefined {
  const recording = (
    bytes: number,
    write: (transaction: Transaction, outcome: Outcome) => unknown,
  ): Recording => ({
    bytes,
    taskFor: (outcome) =>
      isFinal(outcome, call) ? task('record', time, (one) => write(one, outcome)) : null,
  });
  if (hasKey(call))
    return recording(bytesOfKey(call), (transaction, outcome) =>
      storeAnswer(transaction, call, answerOf(outcome), time),
    );

  const { effect, call: request, computed } = call;
  if (effect === undefined) return undefined;
  const bytes = EFFECT_BYTES + (request[1]?.length ?? 0) + (computed?.length ?? 0);
  return recording(bytes, (transaction, { failure }) => {
    if (failure === null) {
      const row = effectsIn(transaction).get(effect);
      if (row?.abandoned && hasReason(request[1])) countLoss(transaction, row);
      removeEffect(transaction, effect);
      return;
    }
    const error = shortened(`the command ${request[0]} failed: ${describeThrown(failure.thrown)}`);
    const row = effectsIn(transaction).get(effect);
    if (row === undefined) return;
    postponeEffect(transaction, effect, { error, time });
    if (row.abandoned === undefined) adoptBounds(row, spec.effects.get(row.name));
    else if (!hasReason(request[1])) {
      // An abandoned effect does not expire again, and its result must not outlast `maxAge`.
      row.dueAt = Math.min(row.dueAt, Math.max(time, row.expiresAt ?? Infinity));
    } else if (row.isFinal && error.includes(MISFIT)) {
      // A schema that does not know the reason `final` gets `maxAttempts`.
      delete row.isFinal;
      row.dueAt = time;
    }
  });
}

/** Tells the input of `onAbandoned` from that of `onResult`. One command may serve as both. */
const hasReason = (input: Uint8Array | undefined): boolean =>
  input !== undefined && Object.hasOwn(decodeWritten(input) ?? {}, 'reason');

/** Whether the handler has run and did not fail with a transient error. */
function isFinal({ returned, failure }: Outcome, call: Call): boolean {
  if (failure === null) return !(returned instanceof BuiltInAnswer);
  const { kind, thrown } = failure;
  if (thrown instanceof RetriesExhausted) return !hasKey(call);
  return kind === 'error' && !TRANSIENT.includes(thrown);
}

export const shortened = (message: string): string => cutText(message, MAX_MESSAGE_LENGTH);

export function endRun(
  { effects }: Spec,
  transaction: Transaction,
  { effect: key, failure, attempt, retryAfter, isFinal }: EndOfRun,
  time: number,
): void {
  if (failure === undefined) {
    removeEffect(transaction, key);
    return;
  }
  // Two leaders may report the same attempt, and an earlier leader's report may come late.
  const row = effectsIn(transaction).get(key);
  if (row?.failures !== failure[0]) return;
  if (attempt !== (row.abandoned ? undefined : row.attempts)) return;
  postponeEffect(transaction, key, { error: failure[1], time, retryAfter });
  if (row.abandoned !== undefined) return;
  adoptBounds(row, effects.get(row.name));
  abandonIfOver(transaction, key, isFinal === true, time);
}

/** A waiting effect, as an operator's `list` returns it. */
export interface ListedEffect
  extends Omit<
    EffectRow,
    'input' | 'computed' | 'handle' | 'earlierFailures' | 'possibleSince' | 'isFinal'
  > {
  readonly key: string;
  readonly input: unknown;
}

/** Runs an operator's request about effects. `retry` and `drop` return the keys that existed. */
export function administerEffects(
  kind: 'command' | 'query',
  request: EffectsRequest['effects'],
  transaction: Transaction,
  context: HandlerContext,
): unknown {
  const [verb, operand] = Array.isArray(request) ? request : [];
  if (kind === 'query' && verb === 'list' && typeof operand === 'string')
    return pageAfter(transaction, operand);
  if (kind === 'command' && verb === 'pause') return pauseByOperator(transaction);
  if (kind === 'command' && verb === 'resume') return resume(transaction, context.time);
  if (kind === 'command' && Array.isArray(operand)) {
    if (verb === 'drop') return operand.filter((key) => removeEffect(transaction, key));
    if (verb === 'retry')
      return operand.filter((key) => retryEffect(transaction, key, context.time));
  }
  return reject('INVALID_INPUT', 'effects can be listed, retried, dropped, paused and resumed');
}

function pageAfter(transaction: Transaction, after: string): ListedEffect[] {
  const page: ListedEffect[] = [];
  for (const [key, row] of effectsIn(transaction).entries({ after, limit: PAGE.rows })) {
    const {
      input,
      computed: _,
      handle: _1,
      earlierFailures: _2,
      possibleSince: _3,
      isFinal: _4,
      ...effect
    } = row;
    const abandoned = abandonmentOf(row);
    page.push({ key, ...effect, ...(abandoned && { abandoned }), input: decodeWritten(input) });
    if (transaction.bytesRead > PAGE.bytes) break;
  }
  return page;
}
