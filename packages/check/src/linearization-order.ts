/**
 * Checks the order that the system itself claims, in O(n log n), which is cheap enough for every
 * run. The claimed order is by log index. A read at index i comes after the write at i and before
 * the one at i + 1; reads at one index commute, and go by invocation. The order must respect real
 * time, and the model must allow it in each partition.
 *
 * `ok` is a linearization, so it implies the `ok` of the search. `illegal` means that the claim is
 * false: the history may be linearizable in another order, but then the system misreports what it
 * did.
 */
import type { ClaimedOrder, Model, Operation } from './history.ts';
import { partitionOf, validateOperations } from './linearizability.ts';
import { brief, describe, expectedOutput } from './verdict.ts';

export type ClaimedOrderVerdict =
  | { readonly verdict: 'ok'; readonly operations: number }
  | {
      readonly verdict: 'illegal';
      readonly rule: /** The claimed order contradicts real time. */
        | 'real-time'
        /** The model does not allow an output at its claimed position. */
        | 'output'
        /** Two writes claim one index. */
        | 'index';
      /** The contradicting pair, in claimed order. `first` is null for the initial state. */
      readonly first: Operation | null;
      readonly second: Operation;
      /** For `output`: the key of the state at the claimed position. */
      readonly state: string | null;
      /** @internal That state for people, if the model has `show`. */
      readonly shownState?: string;
      /** For `output`: what the model gives there, if it has `expects`. */
      readonly expected?: unknown;
      readonly sentence: string;
    }
  | { readonly verdict: 'unknown'; readonly reason: string };

type Claimed = Operation & { readonly witness: ClaimedOrder };

/**
 * Checks operations in the order that they claim. Those that never returned and claim no position
 * are assumed not to have happened.
 */
export function checkClaimedOrder<S>(
  operations: readonly Operation[],
  model: Model<S>,
): ClaimedOrderVerdict {
  const refused = validateOperations(operations, model as Model);
  if (refused !== null) return { verdict: 'unknown', reason: refused };

  const claimed = operations.filter(isClaimed).sort(byClaim);
  const unclaimed = operations.filter((operation) => !isClaimed(operation));
  const ended = unclaimed.find((operation) => operation.returned !== Infinity);
  if (ended !== undefined) {
    const reason = `${describe(model, ended)} (event ${ended.invoked}) returned, but has no witness that gives its position in the order`;
    return { verdict: 'unknown', reason };
  }

  return (
    checkIndexes(claimed, model) ??
    checkRealTime(claimed, model) ??
    checkOutputs(claimed, unclaimed, model) ?? { verdict: 'ok', operations: operations.length }
  );
}

function isClaimed(operation: Operation): operation is Claimed {
  return operation.witness !== undefined;
}

function byClaim(a: Claimed, b: Claimed): number {
  return (
    a.witness.index - b.witness.index ||
    Number(a.witness.read) - Number(b.witness.read) ||
    a.invoked - b.invoked
  );
}

function checkIndexes<S>(claimed: readonly Claimed[], model: Model<S>): ClaimedOrderVerdict | null {
  for (let at = 1; at < claimed.length; at += 1) {
    const first = claimed[at - 1]!;
    const second = claimed[at]!;
    if (second.witness.read || first.witness.read) continue;
    if (first.witness.index !== second.witness.index) continue;
    const sentence = `${label(model, first)} and ${label(model, second)} both claim to be the entry at index ${first.witness.index}`;
    return { verdict: 'illegal', rule: 'index', first, second, state: null, sentence };
  }
  return null;
}

function checkRealTime<S>(
  claimed: readonly Claimed[],
  model: Model<S>,
): ClaimedOrderVerdict | null {
  let latest: Claimed | null = null;
  for (const operation of claimed) {
    if (latest !== null && operation.returned < latest.invoked) {
      const sentence =
        `${label(model, operation)} returned before ${label(model, latest)} was invoked, ` +
        `yet claims the later position (${positionOf(operation)} after ${positionOf(latest)})`;
      return {
        verdict: 'illegal',
        rule: 'real-time',
        first: latest,
        second: operation,
        state: null,
        sentence,
      };
    }
    if (latest === null || operation.invoked > latest.invoked) latest = operation;
  }
  return null;
}

function checkOutputs<S>(
  claimed: readonly Claimed[],
  unclaimed: readonly Operation[],
  model: Model<S>,
): ClaimedOrderVerdict | null {
  const partitions = new Map<string | null, { state: S; writer: Claimed | null }>();
  for (const operation of claimed) {
    const name = partitionOf(operation, model);
    const { state, writer } = partitions.get(name) ?? { state: model.initial(name), writer: null };
    const after = model.step(state, operation);
    if (after === null) {
      const other = unclaimed.find(
        (one) =>
          !model.isReadOnly(one) &&
          partitionOf(one, model) === name &&
          one.invoked < operation.returned,
      );
      if (other !== undefined) return undecided(operation, other, model);
      return impossible(operation, writer, state, model);
    }

    const changed = after !== state && model.key(after) !== model.key(state);
    partitions.set(name, { state: after, writer: changed ? operation : writer });
  }
  return null;
}

/** The verdict when an operation with unknown outcome and no claim could explain the output. */
function undecided<S>(
  operation: Operation,
  other: Operation,
  model: Model<S>,
): ClaimedOrderVerdict {
  const reason =
    `${label(model, operation)} does not fit its claimed position, but ${label(model, other)} ` +
    'never returned and claims no position, so that operation may have taken effect first';
  return { verdict: 'unknown', reason };
}

function impossible<S>(
  second: Claimed,
  first: Claimed | null,
  before: S,
  model: Model<S>,
): ClaimedOrderVerdict {
  const state = model.key(before);
  const shown = model.show && { shownState: model.show(before) };
  const expected = expectedOutput(model, before, second);
  const since = first === null ? 'the initial state' : `left by ${label(model, first)}`;
  const sentence = `${label(model, second)} at ${positionOf(second)} is impossible in state ${brief(shown?.shownState ?? state)} (${since})`;
  return { verdict: 'illegal', rule: 'output', first, second, state, ...shown, expected, sentence };
}

function label<S>(model: Model<S>, operation: Operation): string {
  return `${describe(model, operation)} (process ${operation.client ?? operation.process}, event ${operation.invoked})`;
}

function positionOf({ witness }: Claimed): string {
  return witness.read ? `a read at index ${witness.index}` : `index ${witness.index}`;
}
