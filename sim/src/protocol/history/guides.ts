/** Guesses at the order in which the operations of one partition took effect. */

import { canonical, type Model, type Operation } from '../../../../packages/check/src/index.ts';
import type { Guide } from './likely-order.ts';
import { type Observations, observationsIn } from './observations.ts';

type Order = (expected: Operation[]) => Operation[];

/** `operations` are in order of invocation. */
export function guidesFor(operations: readonly Operation[], model: Model): Guide[] {
  const observations = observationsIn(operations, model);
  const isVisible = (one: Operation): boolean =>
    one.returned !== Infinity || !!observations.get(one);
  // Writes whose values nobody saw are interchangeable, so one of each kind is enough to try.
  const kinds = new Map(
    operations.map((one) => [
      one,
      observations.has(one) ? one.f : `${one.f} ${canonical(one.input)}`,
    ]),
  );
  const guide = (isExpected: Guide['isExpected'], order: Order): Guide => ({
    isExpected,
    choose(pending) {
      const others = new Map(
        pending.filter((one) => !isExpected(one)).map((one) => [kinds.get(one), one]),
      );
      // An unseen value that is placed by mistake may stay in the state for long before it does
      // harm.
      const unexpected = [...others.values()].sort(
        (one, other) => Number(observations.has(one)) - Number(observations.has(other)),
      );
      return [...order(pending.filter(isExpected)), ...unexpected];
    },
  });

  // A crash keeps a prefix of the pending writes, so those before a visible one have survived too.
  const survivors = new Set<Operation>();
  let hasSurvived = false;
  for (const one of operations.toReversed()) {
    if (isVisible(one)) hasSurvived = one.returned === Infinity;
    else if (hasSurvived) survivors.add(one);
  }
  return [
    guide(isVisible, (expected) => expected),
    guide(isVisible, (expected) => expected.sort((one, other) => turnOf(one) - turnOf(other))),
    guide(
      (one) => isVisible(one) || survivors.has(one),
      (expected) => expected,
    ),
    ...[true, false].map((isUnseenLast) =>
      guide(isVisible, byObservation(observations, isUnseenLast)),
    ),
  ];
}

/** Most systems answer in the order in which they apply. */
function turnOf({ invoked, returned }: Operation): number {
  return returned === Infinity ? invoked : returned;
}

/**
 * Places each operation as late as possible, and writes in the order in which their values were
 * seen. A write that nobody saw came last if it stayed in a queue, and first if it was overwritten.
 */
function byObservation(observations: Observations, isUnseenLast: boolean): Order {
  const deadlineOf = (one: Operation): number =>
    Math.min(one.returned, observations.get(one)?.by.returned ?? Infinity);
  const bySight = (one: Operation, other: Operation): number => {
    const [first, second] = [observations.get(one), observations.get(other)];
    if (first && second)
      return first.by.returned - second.by.returned || first.position - second.position;
    return (Number(!first) - Number(!second)) * (isUnseenLast ? 1 : -1);
  };
  // A write has to wait until all those have begun whose values were seen before its own.
  const earliest = new Map<Operation, number>();
  let begun = 0;
  for (const write of [...observations.keys()]
    .filter((one) => observations.get(one))
    .sort(bySight)) {
    begun = Math.max(begun, write.invoked);
    earliest.set(write, Math.min(begun, write.returned));
  }
  return (expected) => {
    const limit = Math.min(...expected.map(({ returned }) => returned));
    const isDue = (one: Operation): boolean => (earliest.get(one) ?? 0) <= limit;
    const due = expected.filter(isDue).sort((one, other) => deadlineOf(one) - deadlineOf(other));
    const writes = due.filter((one) => observations.has(one)).sort(bySight);
    return [
      ...due.map((one) => (observations.has(one) ? writes.shift()! : one)),
      ...expected.filter((one) => !isDue(one)),
    ];
  };
}
