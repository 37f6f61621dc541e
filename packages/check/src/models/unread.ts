/**
 * Reduces a history with appends. A value that is no prefix of any value that was read or compared
 * stays so under further appends, and no operation can tell two such values apart. They are merged
 * into one state, which ends the search through all orders of appends.
 */
import { canonical } from '../canonical.ts';
import type { Model, Operation } from '../history.ts';
import type { Box } from './define.ts';

type Store = Model<Box<unknown>>;

const UNREAD = 'a value that no read returned';
/** With only these, no operation needs a write whose value nobody has read. */
const PLAIN: readonly string[] = ['get', 'read', 'put', 'write', 'append'];

/** `writtenBy` gives what an operation writes, and `comparedBy` what it reads or expects. */
export function mergingUnread(
  model: Store,
  writtenBy: (operation: Operation) => unknown,
  comparedBy: (operation: Operation) => unknown,
): Store {
  return {
    ...model,
    withFewerStates(operations) {
      // A model that was built from this one may have other rules.
      if (this.step !== model.step || this.initial !== model.initial) return null;
      if (
        !operations.some(({ f }) => f === 'append') ||
        operations.some(({ f }) => f === 'increment')
      )
        return null;
      // Where texts and lists mix, an append may be impossible.
      const { state: initial } = model.initial();
      const values = operations.map((one) => {
        const value = writtenBy(one);
        return one.f === 'append' && typeof value !== 'string' ? [value] : value;
      });
      const all = [initial, ...values].filter((value) => value !== null && value !== undefined);
      if (!all.every(Array.isArray) && !all.every((value) => typeof value === 'string'))
        return null;
      return reduced(this, operations, prefixTest(operations.map(comparedBy)));
    },
  };
}

function reduced(
  model: Store,
  operations: readonly Operation[],
  isPrefix: (value: unknown) => boolean,
): ReturnType<NonNullable<Model['withFewerStates']>> {
  const isUnread = ({ state }: Box<unknown>): boolean => state !== null && !isPrefix(state);
  const isPlain = operations.every(
    ({ f, output, returned }) =>
      PLAIN.includes(f) && (output !== undefined || returned === Infinity),
  );
  const isNeedless = ({ output }: Operation, after: Box<unknown> | null): boolean =>
    isPlain && output === undefined && after !== null && isUnread(after);
  const merged: Store = {
    ...model,
    key: (box) => (isUnread(box) ? UNREAD : model.key(box)),
    expects: () => undefined,
    step(box, operation) {
      const after = model.step(box, operation);
      return operation.f === 'append' && isNeedless(operation, after) ? null : after;
    },
  };
  return {
    model: merged,
    operations: operations.filter(
      (one) => !model.isBlind!(one) || !isNeedless(one, model.step(model.initial(), one)),
    ),
  };
}

/** Returns a test for whether a text or a list is a prefix of one of the values. */
function prefixTest(values: readonly unknown[]): (value: unknown) => boolean {
  const textOf = (value: unknown): string =>
    Array.isArray(value)
      ? value.map((one) => `${canonical(one)},`).join('')
      : typeof value === 'string'
        ? value
        : '';
  const sorted = values.map(textOf).sort();
  return (value) => {
    const text = textOf(value);
    let [low, high] = [0, sorted.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (sorted[middle]! < text) low = middle + 1;
      else high = middle;
    }
    return sorted[low]?.startsWith(text) === true;
  };
}
