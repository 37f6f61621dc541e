/**
 * One register, with Jepsen's conventions. Its operations, as input -> output:
 * - read: ignored -> the value
 * - write: the value -> ignored (Jepsen echoes the value)
 * - append: the value -> ignored; see append.ts
 * - cas: {expected, value} or [expected, value] -> true or false. An echo of the input means true.
 *
 * A `cas` that did not match may also be recorded as `fail`. It is then left out of the history,
 * which only weakens the check.
 */
import { canonical, equal } from '../canonical.ts';
import type { Model } from '../history.ts';
import { append } from './append.ts';
import { type Box, defineModel, type OperationRule } from './define.ts';
import { mergingUnread } from './unread.ts';

const read: OperationRule<unknown> = {
  readOnly: true,
  apply: (state) => ({ state, output: state }),
  show: () => '',
};

const write: OperationRule<unknown> = {
  overwrites: true,
  silent: true,
  apply: (_state, value: unknown) => ({ state: value, output: null }),
};

const appendInput = append((value) => value);

type Swap = { readonly expected: unknown; readonly value: unknown } | readonly [unknown, unknown];

const cas: OperationRule<unknown> = {
  readOnly: (output) => output === false,
  apply: (state, input: Swap) => {
    const [expected, value] = pairOf(input);
    const swapped = equal(state, expected);
    return { state: swapped ? value : state, output: swapped };
  },
  matches: (observed, answered) => (observed !== false) === answered,
  refuses: (input, output) => {
    if (!isSwap(input)) return 'the input of cas must be {expected, value} or [expected, value]';
    if (output === undefined || typeof output === 'boolean') return null;
    if (canonical(output) === canonical(input)) return null;
    return 'the output of cas must be true, false or a copy of its input';
  },
  show: (input: Swap) => pairOf(input).map(canonical).join(' -> '),
};

function isSwap(input: unknown): input is Swap {
  if (Array.isArray(input)) return input.length === 2;
  return typeof input === 'object' && input !== null && 'expected' in input && 'value' in input;
}

function pairOf(input: Swap): readonly [unknown, unknown] {
  return 'expected' in input ? [input.expected, input.value] : input;
}

/** A register with read, write and append. */
export function register(initial: unknown = null): Model<Box<unknown>> {
  return registerWith('register', initial, {});
}

/** A register with read, write, append and cas. */
export function casRegister(initial: unknown = null): Model<Box<unknown>> {
  return registerWith('cas register', initial, { cas });
}

function registerWith(
  name: string,
  initial: unknown,
  more: Readonly<Record<string, OperationRule<unknown>>>,
): Model<Box<unknown>> {
  return mergingUnread(
    defineModel({ name, initial, operations: { read, write, append: appendInput, ...more } }),
    ({ f, input }) => (f === 'cas' ? pairOf(input as Swap)[1] : f === 'read' ? null : input),
    ({ f, input, output }) =>
      f === 'cas' ? pairOf(input as Swap)[0] : f === 'read' ? output : null,
  );
}
