/** Builds the task that runs a command or query. */

import { type Group, refusalOfCall } from '../../access.ts';
import { encodeAnswer, type Import, isRequest } from '../../protocol.ts';
import { Rejection, reject } from '../../rejection.ts';
import type { Spec } from '../../spec.ts';
import { callOf } from '../../validation.ts';
import { decodeWritten } from '../../values/cbor.ts';
import { ownCopy } from '../../values/own-copy.ts';
import { beginAttempt, expireEffect, giveBackAttempt } from '../built-in/abandonment.ts';
import { effectsIn } from '../built-in/effects.ts';
import { answerForKey } from '../built-in/idempotency-keys.ts';
import { hasKey, withScopeOf } from '../keyed-calls.ts';
import {
  type BuiltInOperation,
  type Call,
  decodeBuiltIn,
  isCall,
  requesterOf,
} from '../operations.ts';
import type { Transaction } from '../transactions/transaction.ts';
import { COMMANDS_PAUSED, MISFIT, RESULT_WAITS } from './answers.ts';
import { administerEffects, endRun, recordingOf } from './bookkeeping.ts';
import { dropRows } from './drop-table.ts';
import { inputOfResult } from './effect-input.ts';
import { Emitter } from './emitter.ts';
import { BuiltInAnswer, type Task } from './executor.ts';
import { type Context, queryContext, withTime } from './query-context.ts';
import { itemOfCall } from './time/work.ts';

export function callTask(
  spec: Spec,
  kind: 'command' | 'query',
  operation: unknown,
  context: Context,
  isPaused = false,
): Task {
  const call = isCall(operation) ? withScopeOf(spec, operation) : undefined;
  const request = call?.call ?? operation;
  const isCommand = kind === 'command';
  const given: unknown = Array.isArray(request) ? request[0] : undefined;
  const isKnown =
    typeof given === 'string' && (isCommand ? spec.commands : spec.queries).has(given);
  const record =
    isCommand && call !== undefined ? recordingOf(spec, call, context.time) : undefined;
  const task: Omit<Task, 'time'> = {
    kind,
    name: isKnown ? given : '',
    subject: request,
    item: itemOfCall(kind, call),
    mode: isCommand ? 'write' : 'read',
    call,
    record,
    run(state, transaction) {
      const builtIn = decodeBuiltIn(kind, request);
      if (builtIn !== undefined) return runBuiltIn(spec, kind, builtIn, transaction, context);
      return isCommand
        ? runCommand(spec, request, call, state, transaction, context.time, isPaused)
        : runQuery(spec, request, call, state, context);
    },
  };
  return isCommand ? Object.assign(task, { time: context.time }) : withTime(task, { context });
}

function runCommand(
  spec: Spec,
  request: unknown,
  call: Call | undefined,
  state: object,
  transaction: Transaction,
  time: number,
  isPaused: boolean,
): unknown {
  const stored = hasKey(call) ? answerForKey(spec, transaction, call) : undefined;
  if (stored !== undefined) return new BuiltInAnswer(stored);
  const effect = call?.effect;
  // The effect is gone if its outcome has already been delivered, or an operator dropped it.
  if (effect !== undefined && !effectsIn(transaction).has(effect))
    return new BuiltInAnswer(encodeAnswer(undefined));
  if (isPaused) {
    if (effect !== undefined) throw RESULT_WAITS;
    // This rejection is not stored, so that the idempotency key still works after the pause.
    return new BuiltInAnswer(encodeAnswer(COMMANDS_PAUSED));
  }

  const refusal = effect === undefined ? refusalOfRequest(spec, 'commands', request, call) : null;
  const found = refusal ?? callOf(spec.commands, request);
  if (found instanceof Rejection) {
    if (effect !== undefined) throw new TypeError(`${MISFIT}: ${found.details}`);
    // This rejection is not stored, so that a corrected request can reuse the idempotency key.
    return hasKey(call) ? new BuiltInAnswer(encodeAnswer(found)) : found;
  }

  const input =
    effect !== undefined && call?.computed
      ? inputOfResult(spec, effectsIn(transaction).get(effect)!, found.input)
      : found.input;
  const emitter = new Emitter(spec, transaction, time, call);
  const context = { time, caller: decodeCaller(call), emit: emitter.emit, cancel: emitter.cancel };
  const returned = found.operation.run(state, ownCopy(input), context);
  if (!(returned instanceof Rejection)) emitter.store();
  return returned;
}

function runQuery(
  spec: Spec,
  request: unknown,
  call: Call | undefined,
  state: object,
  given: Context,
): unknown {
  const found = refusalOfRequest(spec, 'queries', request, call) ?? callOf(spec.queries, request);
  if (found instanceof Rejection) return found;
  const context = queryContext(given, () => decodeCaller(call));
  return found.operation.run(state, ownCopy(found.input), context);
}

function refusalOfRequest(
  spec: Spec,
  group: Group,
  request: unknown,
  call: Call | undefined,
): Rejection<string, string> | null {
  return isRequest(request) ? refusalOfCall(spec, group, request[0], requesterOf(call)) : null;
}

/** The caller is decoded anew for each transaction, since a handler may mutate the object. */
const decodeCaller = (call: Call | undefined): unknown =>
  call?.caller && decodeWritten(call.caller);

function runBuiltIn(
  spec: Spec,
  sentAs: 'command' | 'query',
  operation: BuiltInOperation,
  transaction: Transaction,
  context: Context,
): BuiltInAnswer | Rejection | number {
  const answered = (result: unknown): BuiltInAnswer => new BuiltInAnswer(encodeAnswer(result));
  switch (operation.kind) {
    case 'effects':
      return answered(administerEffects(sentAs, operation.request, transaction, context));
    case 'begin':
      return answered(beginAttempt(transaction, operation.effect, operation.attempt, context.time));
    case 'give back':
      return answered(giveBackAttempt(transaction, operation.effect, operation.attempt));
    case 'end of run':
      return answered(endRun(spec, transaction, operation.end, context.time));
    case 'expire':
      return answered(expireEffect(transaction, operation.effect, context.time));
    case 'drop':
      return answered(dropRows(transaction, operation.table));
    case 'import':
      return importRows(operation, transaction);
    case 'malformed':
      return operation.rejection;
  }
}

function importRows(imported: Import, transaction: Transaction): Rejection | number {
  const { tables } = transaction.context.declarations;
  const table = tables.find(({ name, property }) => [name, property].includes(imported.table));
  if (table === undefined) {
    return reject(
      'INVALID_INPUT',
      `the machine has the tables: ${tables.map(({ property }) => property).join(', ')}`,
    );
  }
  for (const [key, row] of imported.rows) transaction.table(table).set(key, row);
  return imported.rows.length;
}
