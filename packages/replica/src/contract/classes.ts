/** What members and the simulator share about a user's class: its options, and its rules. */
import type { StateMachine } from './ports.ts';

/** The key under which a wrapper keeps the user's object. No class can have it by chance. */
export const WRAPPED: unique symbol = Symbol('the wrapped state machine');

export function unwrapped(machine: StateMachine): StateMachine {
  return (machine as { readonly [WRAPPED]?: StateMachine })[WRAPPED] ?? machine;
}

/** Whether this is neither the key-value store nor a definition, which check themselves. */
export function isUsersClass(machine: StateMachine): boolean {
  const isBuiltIn = machine?.isKeyValueStore || machine?.definedMachine || machine?.evaluation;
  return typeof machine?.apply === 'function' && !isBuiltIn;
}

/** Whether each member runs the user's code on each entry, and so again when it replays its log. */
export function replaysUsersCode({ isKeyValueStore, evaluation }: StateMachine): boolean {
  return !isKeyValueStore && evaluation === undefined;
}

export function ownsDirectory(machine: StateMachine): boolean {
  return typeof unwrapped(machine).ownDirectory?.open === 'function';
}

export function streamsRestore(machine: StateMachine): boolean {
  return Object(unwrapped(machine).restore)[Symbol.toStringTag] === 'GeneratorFunction';
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as { then?: unknown } | null | undefined)?.then === 'function';
}

export function isIterator(value: unknown): value is Iterator<unknown> {
  return typeof (value as { next?: unknown } | null | undefined)?.next === 'function';
}

export function isDigest(value: unknown): value is { readonly hi: number; readonly lo: number } {
  const { hi, lo } = Object(value);
  return Number.isInteger(hi) && Number.isInteger(lo);
}

/** The simulator fails a run with these words. A member stops or warns with them. */
export const BREACHES = {
  promise: (method: string): string =>
    `${method} returned a promise: a state machine must be synchronous, or members could diverge`,
  generator: (method: string): string =>
    `${method} returned a generator, which never runs: remove the * from it`,
  unencodable: (what: string, code: string, reason: string): string =>
    `${what} cannot be encoded: ${code}: ${reason}`,
  noIterator: 'snapshot must return an iterator over its chunks (a generator will do)',
  noYield: 'restore must yield after each chunk that it takes, since it is a generator',
  noDigest: 'digest must return { hi, lo }, two whole numbers of 32 bits',
  changedResult: 'a later change to the returned object would reach clients. Return a copy',
  sameMachine:
    'machine() returned the same machine twice: it must create a new one for each member',
} as const;

/**
 * Asynchronous and transpiled generators count too. `next` alone would not do, since a `restore`
 * may return its own object, which may have a method of that name.
 */
export function isGenerator(value: unknown): value is Iterator<unknown> {
  return isIterator(value) && typeof value.return === 'function';
}
