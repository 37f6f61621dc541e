/**
 * Converts the clients' operations to a history for the package `check`. Stale reads guarantee
 * nothing and are left out, as are lease reads if clocks drift more than leases assume; keys that
 * expire are not part of the model. A batch counts as its individual writes, each at the index of
 * the batch.
 */

import type { ClaimedOrder, Operation } from '../../../packages/check/src/index.ts';
import type { Entry } from '../../../packages/core/src/index.ts';
import { leasesHold } from '../plan/drift.ts';
import { readEnvelope } from '../plan/envelope.ts';
import type { ClientOperation } from '../plan/observer.ts';
import type { Plan } from '../plan/plan.ts';
import type { Intent } from './kv.ts';

/** An operation with its position in the history. */
export interface Invocation extends ClientOperation {
  readonly process: number;
  readonly intent: Intent;
  /**
   * Positions in the order of invocations and completions; `returned` is Infinity while open, or if
   * the outcome remains unknown.
   */
  readonly invoked: number;
  returned: number;
  /** Number of operations after it in the same request, which has one index. */
  trailing: number;
}

/**
 * Builds the history to check.
 *
 * `claimOf` returns the log index at which an operation with an unknown outcome took effect, or 0
 * if it did not. Without it, a lost write could not be distinguished from a late one.
 *
 * `timed` adds the cluster time at an index to an input. Operations without an index then have no
 * time, and are left out.
 */
export function historyOf(
  operations: readonly Invocation[],
  plan: Plan,
  claimOf: (operation: Invocation) => number,
  timed: ((operation: Invocation, index: number) => object) | null = null,
): Operation[] {
  const history: Operation[] = [];
  for (const operation of operations) {
    if (!belongsInHistory(operation, plan)) continue;
    const known = operation.outcome === 'ok';
    const index = known ? operation.index : claimOf(operation);
    const position = positionOf(index, operation.trailing);
    const order: ClaimedOrder | null = index > 0 ? orderAt(position, operation.readOnly) : null;

    if (timed !== null) {
      if (order === null) continue;
      const input = timed(operation, index);
      history.push(toOperation(operation, operation.f, input, order));
    } else if (operation.f === 'batch' && hasBatches(plan)) {
      history.push(...writesOf(operation, order));
    } else history.push(toOperation(operation, operation.f, operation.input, order));
  }
  return history;
}

/** The commands of one entry get positions up to its index. `trailing` commands follow this one. */
export const positionOf = (index: number, trailing: number): number =>
  trailing === 0 ? index : index - trailing / 64;

/**
 * Drops the operations that follow the last answered one in the log. No answer depends on these
 * operations. Also, a violation may have stopped the run while their log entry was only partly
 * applied.
 */
export function upToLastAnswer(history: readonly Operation[]): Operation[] {
  const indexOf = ({ witness }: Operation): number => witness?.index ?? 0;
  const last = history
    .filter(({ returned }) => returned < Infinity)
    .reduce((most, one) => Math.max(most, indexOf(one)), 0);
  return history.filter((one) => indexOf(one) <= last);
}

/**
 * Whether `batch` means a batch of the key-value store. A user's operation of that name has its own
 * meaning.
 */
function hasBatches({ workload }: Plan): boolean {
  return workload.kind === 'kv';
}

/**
 * Cluster time by log index: it advances by the timestamps of applied commands, and never goes
 * back.
 */
export function clusterTimes(applied: readonly Entry[]): (index: number) => number {
  const times: number[] = [];
  let time = 0;
  for (const entry of applied) {
    if (entry.kind === 'command') time = Math.max(time, readEnvelope(entry).time);
    times[entry.index] = time;
  }
  return (index) => times[index] ?? 0;
}

function belongsInHistory(operation: Invocation, plan: Plan): boolean {
  if (operation.outcome === 'fail' || !operation.intent.isChecked) return false;
  // The result of the read is unknown.
  if (operation.readOnly && operation.outcome !== 'ok') return false;
  if (operation.mode === 'stale') return false;
  const { mode, invokedAt, completedAt } = operation;
  return mode !== 'lease' || leasesHold(plan, invokedAt, completedAt);
}

function toOperation(
  operation: Invocation,
  f: string,
  input: unknown,
  order: ClaimedOrder | null,
): Operation {
  const known = operation.outcome === 'ok';
  const { process, invoked } = operation;
  const output = known ? (operation.output ?? null) : undefined;
  const returned = known ? operation.returned : Infinity;
  return order === null
    ? { process, f, input, output, invoked, returned }
    : { process, f, input, output, invoked, returned, witness: order };
}

/**
 * `read` must be the first field: JavaScript engines share the layout of objects whose first fields
 * have the same names. After one index with a fraction here, every log index in an object that
 * begins with `index` would be stored as a double, and so would all values read from it.
 */
function orderAt(index: number, read: boolean): ClaimedOrder {
  return { read, index };
}

/**
 * The writes of a batch have the same index. In the history they get positions up to it, in their
 * order, after the previous index.
 */
function writesOf(operation: Invocation, order: ClaimedOrder | null): Operation[] {
  const writes = operation.input as readonly { key: string; value: unknown }[];
  return writes.map((write, offset) => {
    const before = (writes.length - 1 - offset) / 16;
    const position = order && orderAt(order.index - before, false);
    const one = toOperation(operation, 'put', write, position);
    return one.output === undefined ? one : { ...one, output: null };
  });
}

/** The first applied entry that contains the value of an operation; values are distinct. */
export function entryContaining(
  applied: readonly Entry[],
  operation: ClientOperation,
): Entry | null {
  const input = operation.f === 'batch' ? (operation.input as unknown[])[0] : operation.input;
  const { value } = input as { value?: unknown };
  if (typeof value !== 'string') return null;
  const wanted = Array.from(value, (character) => character.charCodeAt(0));
  return applied.find(({ data }) => containsBytes(data, wanted)) ?? null;
}

function containsBytes(data: Uint8Array, wanted: readonly number[]): boolean {
  const first = wanted[0]!;
  const last = data.length - wanted.length;
  for (let at = data.indexOf(first); at >= 0 && at <= last; at = data.indexOf(first, at + 1)) {
    let length = 1;
    while (length < wanted.length && data[at + length] === wanted[length]) length += 1;
    if (length === wanted.length) return true;
  }
  return false;
}
