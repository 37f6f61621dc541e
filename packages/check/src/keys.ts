/**
 * Operations that carry their key in the value: `[key value]`, as Jepsen's independent workloads
 * write them.
 */
import { equal } from './canonical.ts';
import type { Operation } from './history.ts';

/** Operations whose input is null unless it carries a key. */
const WITHOUT_INPUT = new Set(['read', 'get', 'dequeue', 'acquire', 'release', 'lock', 'unlock']);

type Pair = readonly [key: unknown, value: unknown];

function isPair(value: unknown): value is Pair {
  return Array.isArray(value) && value.length === 2;
}

/** Whether every input could be a pair of key and value. */
export function mayHaveKeys(operations: readonly Operation[]): boolean {
  return operations.length > 0 && operations.every(({ input }) => isPair(input));
}

/** Whether every input must be such a pair: those of reads are `[key nil]`. */
export function hasKeys(operations: readonly Operation[]): boolean {
  const bare = operations.filter(({ f }) => WITHOUT_INPUT.has(f));
  return (
    mayHaveKeys(operations) &&
    bare.length > 0 &&
    bare.every(({ input }) => (input as Pair)[1] === null)
  );
}

/** Moves keys out of the values, so that each key is checked separately. Requires `mayHaveKeys`. */
export function splitKeys(operations: readonly Operation[]): readonly Operation[] {
  return operations.map((operation) => {
    const [key, input] = operation.input as Pair;
    const { output } = operation;
    const isKeyed = isPair(output) && equal(output[0], key);
    return { ...operation, key, input, output: isKeyed ? output[1] : output };
  });
}

/**
 * Moves keys into the inputs, as the key-value models expect: `{key, value}`, or `{key, expected,
 * value}` for a cas.
 */
export function joinKeys(operations: readonly Operation[]): readonly Operation[] {
  return operations.map(({ key, ...operation }) => {
    const { f, input } = operation;
    if (key === undefined || (typeof input === 'object' && input !== null && 'key' in input)) {
      return operation;
    }
    if (f === 'cas' && isPair(input)) {
      return { ...operation, input: { key, expected: input[0], value: input[1] } };
    }
    const isIncrement = f === 'increment';
    return { ...operation, input: isIncrement ? { key, by: input } : { key, value: input } };
  });
}
