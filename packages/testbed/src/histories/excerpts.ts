/**
 * Short excerpts of a history that are legal if the whole history is. If an assumption leaves an
 * excerpt illegal, the whole history need not be searched under that assumption.
 */
import {
  checkLinearizability,
  type Model,
  type Operation,
  partitionOf,
  type Verdict,
} from '../../../check/src/index.ts';

export type Violation = Extract<Verdict, { readonly verdict: 'illegal' }>;

/** About how many operations an excerpt has. */
const LENGTH = 100;
const MAX_STEPS = 100_000;

/** The first operations of one partition. Most wrong initial states already fail there. */
export function beginningOf(operations: readonly Operation[]): readonly Operation[] {
  return until(operations, operations[LENGTH]?.invoked ?? Infinity);
}

/**
 * Whether the violation remains whatever the initial state is. The proof is an illegal excerpt that
 * begins with a blind write, which erases all that came before it.
 */
export function remainsFromAnyState(
  operations: readonly Operation[],
  model: Model,
  { partition, window, blocking }: Violation,
): boolean {
  const part = operations.filter((one) => partitionOf(one, model) === partition);
  const writes = part.filter((one) => one.returned < window[0]!.invoked && model.isBlind?.(one));
  // The operations that overlap this write lose their outputs, so it must not be near the violation.
  const write = writes.at(-LENGTH);
  if (write === undefined) return false;

  const excerpt = until(part, blocking.returned)
    .filter((one) => one.returned >= write.invoked)
    .map((one) => (one === write || one.invoked > write.returned ? one : relaxed(one)));
  const options = { maxSteps: MAX_STEPS, windowSteps: 0 };
  return checkLinearizability(excerpt, model, options).verdict === 'illegal';
}

/** The history as it was at the moment `end`. */
function until(operations: readonly Operation[], end: number): readonly Operation[] {
  return operations
    .filter((one) => one.invoked <= end)
    .map((one) => (one.returned <= end ? one : relaxed(one)));
}

/** The operation with an unknown outcome: it may take effect at any later time, or never. */
function relaxed(operation: Operation): Operation {
  return { ...operation, output: undefined, returned: Infinity };
}
