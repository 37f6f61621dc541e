/**
 * Locks that expire, with fencing tokens; one partition per lock. Every input carries `time`, the
 * cluster time (ms) at which the operation took effect. A lock is held until just before its
 * deadline. Operations, as input -> output:
 * - take: {lock, holder, ttl, time} -> the fencing token, or null if the lock was held
 * - keep: {lock, holder, ttl, time} -> whether this holder had it. Sets the deadline to time + ttl.
 * - release: {lock, holder, time} -> whether this holder had it. Frees the lock.
 * - write: {lock, holder, token, time} -> whether this holder had it and wrote. A token smaller
 *   than that of an earlier write never succeeds.
 */
import { canonical } from '../canonical.ts';
import type { Model } from '../history.ts';
import { type Box, defineModel, type OperationRule, type Outcome } from './define.ts';

interface State {
  readonly holder: string | null;
  readonly deadline: number;
  /** The greatest token that wrote. */
  readonly token: number;
}

interface LockInput {
  readonly lock: unknown;
  readonly holder: string;
  readonly time: number;
}
interface TtlInput extends LockInput {
  readonly ttl: number;
}
interface WriteInput extends LockInput {
  readonly token: number;
}

const isFalse = (output: unknown): boolean => output === false;
const isNull = (output: unknown): boolean => output === null;

const RULES: Readonly<Record<string, OperationRule<State>>> = {
  take: {
    readOnly: isNull,
    matches: (observed, isTaken) => !isNull(observed) === isTaken,
    apply: (state, input: TtlInput) =>
      isHeld(state, input)
        ? { state, output: false }
        : { state: { ...state, ...heldBy(input) }, output: true },
  },
  keep: {
    readOnly: isFalse,
    apply: (state, input: TtlInput) =>
      whileHeld(state, input, () => ({ ...state, ...heldBy(input) })),
  },
  release: {
    readOnly: isFalse,
    apply: (state, input: LockInput) =>
      whileHeld(state, input, () => ({ ...state, holder: null, deadline: 0 })),
  },
  write: {
    readOnly: isFalse,
    apply: (state, input: WriteInput) =>
      input.token < state.token
        ? { state, output: false }
        : whileHeld(state, input, () => ({ ...state, token: input.token })),
  },
};

/** Locks with expiry and fencing tokens: take, keep, release, write. */
export function locks(): Model<Box<State>> {
  const operations = Object.entries(RULES).map(([f, rule]): [string, OperationRule<State>] => [
    f,
    { ...rule, refuses: (input) => validateInput(input) },
  ]);
  return defineModel<State>({
    name: 'locks',
    initial: { holder: null, deadline: 0, token: 0 },
    operations: Object.fromEntries(operations),
    partition: ({ lock }: LockInput) => canonical(lock),
  });
}

function isHeld({ holder, deadline }: State, { time }: LockInput): boolean {
  return holder !== null && time < deadline;
}

function heldBy({ holder, ttl, time }: TtlInput): Pick<State, 'holder' | 'deadline'> {
  return { holder, deadline: time + ttl };
}

function whileHeld(state: State, input: LockInput, next: () => State): Outcome<State> {
  const isOwn = isHeld(state, input) && state.holder === input.holder;
  return isOwn ? { state: next(), output: true } : { state, output: false };
}

function validateInput(input: unknown): string | null {
  const { lock, holder, time } = (input ?? {}) as Partial<LockInput>;
  if (lock === undefined || lock === null) return 'the input lacks the field lock';
  if (typeof holder !== 'string') return 'the input lacks the field holder, which must be a string';
  return Number.isFinite(time) ? null : 'the input lacks the field time, which must be a number';
}
