/**
 * A key-value store whose keys expire, one partition per key. Null means absent, and is never a
 * stored value. Every input carries `time`, the cluster time (ms) at which the operation took
 * effect, so the model needs no clock. A key exists until just before its deadline. Operations, as
 * input -> output:
 * - get: {key, time} -> the value, or null
 * - put: {key, value, ttl, time} -> ignored. A null ttl means no expiry.
 * - create: {key, value, ttl, time} -> whether the key was absent and is now created
 * - delete: {key, time} -> whether the key existed
 * - expire: {key, ttl, time} -> whether the key existed. Sets the deadline to time + ttl.
 * - persist: {key, time} -> whether the key existed. Removes the deadline.
 * - left: {key, time} -> ms until the deadline, -1 if it has none, null if the key is absent
 */
import { canonical } from '../canonical.ts';
import type { Model } from '../history.ts';
import { type Box, defineModel, type OperationRule, type Outcome } from './define.ts';

interface Cell {
  readonly value: unknown;
  readonly deadline: number | null;
}
type State = Cell | null;

interface KeyInput {
  readonly key: unknown;
  readonly time: number;
}
interface TtlInput extends KeyInput {
  readonly ttl: number | null;
}
interface PutInput extends TtlInput {
  readonly value: unknown;
}

const isFalse = (output: unknown): boolean => output === false;

const RULES: Readonly<Record<string, OperationRule<State>>> = {
  get: {
    readOnly: true,
    apply: (state, input: KeyInput) => ({ state, output: liveCell(state, input)?.value ?? null }),
  },
  put: {
    overwrites: true,
    silent: true,
    apply: (_state, input: PutInput) => ({ state: cellOf(input), output: null }),
  },
  create: {
    readOnly: isFalse,
    apply: (state, input: PutInput) =>
      liveCell(state, input) === null
        ? { state: cellOf(input), output: true }
        : { state, output: false },
  },
  delete: {
    readOnly: isFalse,
    overwrites: true,
    apply: (state, input: KeyInput) => ({ state: null, output: liveCell(state, input) !== null }),
  },
  expire: {
    readOnly: isFalse,
    apply: (state, input: TtlInput) => withDeadline(state, input, deadlineOf(input)),
  },
  persist: {
    readOnly: isFalse,
    apply: (state, input: KeyInput) => withDeadline(state, input, null),
  },
  left: {
    readOnly: true,
    apply: (state, input: KeyInput) => {
      const cell = liveCell(state, input);
      if (cell === null) return { state, output: null };
      return { state, output: cell.deadline === null ? -1 : cell.deadline - input.time };
    },
  },
};

/** A key-value store with expiry: get, put, create, delete, expire, persist, left. */
export function expiringKv(): Model<Box<State>> {
  const timed = Object.entries(RULES).map(([f, rule]): [string, OperationRule<State>] => [
    f,
    { ...rule, refuses: (input) => validateInput(input) },
  ]);
  return defineModel<State>({
    name: 'kv with expiry',
    initial: null,
    operations: Object.fromEntries(timed),
    partition: ({ key }: KeyInput) => canonical(key),
  });
}

function liveCell(state: State, { time }: KeyInput): State {
  return state !== null && (state.deadline === null || time < state.deadline) ? state : null;
}

function withDeadline(state: State, input: KeyInput, deadline: number | null): Outcome<State> {
  const cell = liveCell(state, input);
  return cell === null ? { state, output: false } : { state: { ...cell, deadline }, output: true };
}

function cellOf(input: PutInput): Cell {
  return { value: input.value, deadline: deadlineOf(input) };
}

function deadlineOf({ ttl, time }: TtlInput): number | null {
  return ttl === null ? null : time + ttl;
}

function validateInput(input: unknown): string | null {
  const { key, time } = (input ?? {}) as Partial<KeyInput>;
  if (key === undefined || key === null) return 'the input lacks the field key';
  return Number.isFinite(time) ? null : 'the input lacks the field time, which must be a number';
}
