/**
 * A set. Its operations, as input -> output:
 * - add, remove: the element -> ignored
 * - read: ignored -> all elements in any order, each once
 */
import { canonical, ElementSet } from '../canonical.ts';
import type { Model } from '../history.ts';
import { type Box, defineModel, type OperationRule } from './define.ts';

/**
 * A set: add, remove, read. A state has a bit for each element, so that thousands of them stay
 * cheap.
 */
export function set(initial: readonly unknown[] = []): Model<Box<bigint>> {
  const elements: unknown[] = [];
  const bits = new Map<string, bigint>();
  const bitOf = (element: unknown): bigint => {
    const text = canonical(element);
    let bit = bits.get(text);
    if (bit === undefined) {
      bit = 1n << BigInt(elements.push(element) - 1);
      bits.set(text, bit);
    }
    return bit;
  };

  const seen = new WeakMap<object, bigint>();
  /** The bits of a list of elements, or -1 if it has a duplicate. */
  const stateOf = (output: readonly unknown[]): bigint => {
    let state = seen.get(output) ?? 0n;
    if (state !== 0n) return state;
    for (const element of output) {
      const bit = bitOf(element);
      state = state === -1n || (state & bit) !== 0n ? -1n : state | bit;
    }
    seen.set(output, state);
    return state;
  };

  const change = (apply: (state: bigint, bit: bigint) => bigint): OperationRule<bigint> => ({
    silent: true,
    apply: (state, element: unknown) => ({ state: apply(state, bitOf(element)), output: null }),
  });

  return defineModel<bigint>({
    name: 'set',
    initial: stateOf(initial),
    operations: {
      add: change((state, bit) => state | bit),
      remove: change((state, bit) => state & ~bit),
      read: {
        readOnly: true,
        apply: (state) => ({ state, output: state }),
        matches: (observed, state) => Array.isArray(observed) && stateOf(observed) === state,
        show: () => '',
      },
    },
    key: (state) => state.toString(36),
    show: (state) =>
      canonical(ElementSet.from(elements.filter((_, at) => ((state >> BigInt(at)) & 1n) === 1n))),
  });
}
