/**
 * Registers by key, with atomic transactions over several of them (strict serializability). The
 * input of `txn` is [[f, key, value], ...], where f is `read` or `r` (with a null value), `write`
 * or `w`, or `append`. Its output is the same list with the values that were read.
 */
import { canonical, equal } from '../canonical.ts';
import type { Model } from '../history.ts';
import { appended } from './append.ts';
import { type Box, defineModel } from './define.ts';
import { initialStateLookup } from './initial-states.ts';

/** The values, by the canonical text of their key. */
type State = Readonly<Record<string, unknown>>;
type Transaction = readonly (readonly [f: string, key: unknown, value: unknown])[];

const KINDS = ['r', 'read', 'w', 'write', 'append'];
const isRead = (f: string): boolean => f === 'r' || f === 'read';

/**
 * Creates a model of keyed registers with the operation `txn`. `initial` is a value per key, or one
 * value for all keys.
 */
export function multiRegister(initial: unknown = null): Model<Box<State>> {
  const initialOf = initialStateLookup(initial);
  return defineModel<State>({
    name: 'multi-register',
    initial: {},
    operations: {
      txn: {
        apply: (before, transaction: Transaction) => {
          const state: Record<string, unknown> = { ...before };
          const output: unknown[] = [];
          for (const [f, key, value] of transaction) {
            const name = canonical(key);
            const old = Object.hasOwn(state, name) ? state[name] : initialOf(name);
            const after = isRead(f) ? old : f === 'append' ? appended(old, value) : value;
            if (f === 'append' && after === null) return null;
            if (!isRead(f)) state[name] = after;
            output.push(old);
          }
          return { state: transaction.every(([f]) => isRead(f)) ? before : state, output };
        },
        matches: (observed, answered) =>
          (observed as Transaction).every(
            ([f, , value], at) => !isRead(f) || equal(value, (answered as unknown[])[at]),
          ),
        refuses: (input, output) => {
          if (!isTransaction(input)) {
            return `the input must be [[f, key, value], ...], where f is one of ${KINDS.join(', ')}`;
          }
          const isSame =
            output === undefined || (isTransaction(output) && haveSameSteps(input, output));
          return isSame
            ? null
            : 'the output must repeat the steps of the input, with the values of the reads filled in';
        },
      },
    },
    key: (state) => {
      const members = Object.keys(state).sort();
      return `{${members.map((name) => `${name}:${canonical(state[name])}`).join(',')}}`;
    },
  });
}

function isTransaction(value: unknown): value is Transaction {
  return (
    Array.isArray(value) &&
    value.every((part) => Array.isArray(part) && part.length === 3 && KINDS.includes(part[0]))
  );
}

function haveSameSteps(input: Transaction, output: Transaction): boolean {
  return (
    input.length === output.length &&
    input.every(([f, key], at) => f === output[at]![0] && equal(key, output[at]![1]))
  );
}
