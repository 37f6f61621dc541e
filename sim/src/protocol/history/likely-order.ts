/**
 * A best-first search for a legal order near a likely one. In a model that remembers order, such as
 * a log or a queue, every order of concurrent writes gives another state, which is too many for the
 * complete search. This search checks each step against real time and the model, so an order that
 * it finds is a proof. If it finds none, that says nothing.
 */

import type { Model, Operation } from '../../../../packages/check/src/index.ts';
import { EventQueue } from '../../time/queue.ts';

export interface Guide {
  /** Returns the operations that are worth placing next, the most likely first. */
  choose(pending: readonly Operation[]): readonly Operation[];
  /** Whether the operation has probably taken effect. */
  isExpected(operation: Operation): boolean;
}

/** The beginning of a legal order. */
interface Prefix {
  readonly state: unknown;
  /** The unplaced operations that no unplaced one precedes in real time. */
  readonly pending: readonly Operation[];
  /** The number of operations that are placed or pending. */
  readonly begun: number;
  /** The operations that are still to be tried next. */
  choices?: Operation[];
  /** The name of its last operation, if that was unexpected. */
  unexpected?: string;
}

/** Passing over a legal choice costs as much as placing this many operations gains. */
const DETOUR = 4;
/** Placing an unexpected operation costs a little more than it gains. */
const UNEXPECTED = 1.25;

/** `operations` are those of one partition, in order of invocation. */
export function hasLikelyOrder(
  operations: readonly Operation[],
  model: Model,
  initial: unknown,
  guide: Guide,
  budget: number,
): boolean {
  const reads = new Set(operations.filter((one) => model.isReadOnly(one)));

  /** Adds the operations that may come next, and places the reads that the state allows. */
  const advance = (state: unknown, unplaced: readonly Operation[], from: number): Prefix => {
    const waits = (one: Operation): boolean => !reads.has(one) || model.step(state, one) === null;
    const pending = unplaced.filter(waits);
    let limit = pending.reduce((least, { returned }) => Math.min(least, returned), Infinity);
    let begun = from;
    for (; begun < operations.length && operations[begun]!.invoked <= limit; begun += 1) {
      const one = operations[begun]!;
      if (!waits(one)) continue;
      pending.push(one);
      limit = Math.min(limit, one.returned);
    }
    return { state, pending, begun };
  };

  const seen = new Set<string>();
  const queue = new EventQueue();
  // A model notices that a state was changed in place once it has been asked for its key.
  model.key(initial);
  queue.push(operations.length, 0, 0, 0, advance(initial, [], 0));
  for (let left = budget; left > 0 && queue.nextTime !== Infinity; left -= 1) {
    queue.pop();
    const cost = queue.time;
    const prefix = queue.item as Prefix;
    if (prefix.pending.every(({ returned }) => returned === Infinity)) return true;

    // Unexpected operations come in runs, so trying another of the same kind is no detour.
    const repeats = (one: Operation): boolean =>
      one.f === prefix.unexpected && !guide.isExpected(one);
    prefix.choices ??= guide
      .choose(prefix.pending)
      .filter((one) => !reads.has(one))
      .sort((one, other) => Number(repeats(other)) - Number(repeats(one)));
    while (prefix.choices.length > 0) {
      const choice = prefix.choices.shift()!;
      const state = model.step(prefix.state, choice);
      if (state === null) continue;
      const next = advance(
        state,
        prefix.pending.filter((one) => one !== choice),
        prefix.begun,
      );
      const key = `${next.begun} ${next.pending.map(({ invoked }) => invoked)} ${model.key(state)}`;
      if (seen.has(key)) continue;
      seen.add(key);
      if (!guide.isExpected(choice)) next.unexpected = choice.f;
      const gain = next.begun - prefix.begun + prefix.pending.length - next.pending.length;
      queue.push(cost - gain + (guide.isExpected(choice) ? 0 : UNEXPECTED), 0, 0, 0, next);
      queue.push(cost + (repeats(choice) ? 0 : DETOUR), 0, 0, 0, prefix);
      break;
    }
  }
  return false;
}
