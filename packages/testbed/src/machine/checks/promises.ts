/**
 * Notices the promises that a handler creates, and runs their callbacks right after it, as a real
 * member does. Libraries make harmless promises, so only what the callbacks do is judged.
 */
import v8 from 'node:v8';
import { callbacks, failLate, isSame, runCallbacks } from '../../../../../sim/src/index.ts';
import { Transaction } from '../../../../machine/src/index.ts';

/** A callback has failed with `cause`, or without one, has changed an object of the state. */
export class LateCallback extends Error {}

/** A test may fake the timers later. */
const { setImmediate } = globalThis;

let created: Promise<unknown>[] | null = null;
let isHooked = false;

/** Runs `run`, and adds the promises that it creates to `own`. */
export function collectingPromises<T>(own: Promise<unknown>[], run: () => T): T {
  const outer = created;
  created = null;
  if (!isHooked) hookUntilIdle();
  created = own;
  try {
    return run();
  } finally {
    created = outer;
  }
}

export function ignoreRejections(promises: readonly Promise<unknown>[]): void {
  if (promises.length === 0) return;
  collectingPromises([], () => {
    for (const promise of promises) promise.catch(() => {});
  });
}

/** For a repetition of a handler whose promises are judged elsewhere. */
export function ignoringPromises<T>(run: () => T): T {
  const own: Promise<unknown>[] = [];
  try {
    return collectingPromises(own, run);
  } finally {
    ignoreRejections(own);
  }
}

/** Throws LateCallback. `held` has the objects of the state that the handler was given. */
export function checkCallbacks(held: unknown): void {
  if (callbacks.runNow === null) return;
  const before = copyOf(held);
  const failures = runCallbacks();
  if (failures.length > 0) throw new LateCallback('', { cause: failures[0] });
  if (!isSame(before, copyOf(held))) throw new LateCallback();
}

function copyOf(value: unknown): unknown {
  try {
    return structuredClone(value);
  } catch {
    // Another check reports a state that cannot be stored.
    return undefined;
  }
}

/**
 * Runs a simulation in a task of its own. After an `await`, code runs in a microtask, in which V8
 * runs no other, so `runCallbacks` could do nothing there.
 */
export function inOwnTask<T>(simulate: () => T): Promise<T> {
  return new Promise((resolve, reject) =>
    setImmediate(() => {
      callbacks.runNow = runMicrotasks;
      try {
        resolve(simulate());
      } catch (error) {
        reject(error);
      } finally {
        // What is left comes from repetitions and probes, which are not judged.
        runCallbacks();
        callbacks.runNow = null;
      }
    }),
  );
}

function runMicrotasks(): void {
  const listeners = process.listeners('unhandledRejection');
  process.removeAllListeners('unhandledRejection').on('unhandledRejection', failLate);
  Transaction.onLateUse = failLate;
  try {
    while (!hasRunAll());
  } finally {
    Transaction.onLateUse = null;
    process.off('unhandledRejection', failLate);
    for (const listener of listeners) process.on('unhandledRejection', listener);
  }
}

/** A callback of `process.nextTick` that throws leaves the others in their queue. */
function hasRunAll(): boolean {
  try {
    (process as { _tickCallback?(): void })._tickCallback?.();
    return true;
  } catch (thrown) {
    // Only Node's handling of an uncaught error repairs its stack of asynchronous contexts.
    process.setUncaughtExceptionCaptureCallback(failLate);
    (process as { _fatalException?(thrown: unknown): void })._fatalException?.(thrown);
    process.setUncaughtExceptionCaptureCallback(null);
    return false;
  }
}

/** The hook stays until the next microtask, since installing it costs more than most handlers. */
function hookUntilIdle(): void {
  isHooked = true;
  let unhook: ReturnType<typeof v8.promiseHooks.onInit>;
  try {
    unhook = v8.promiseHooks.onInit((promise) => void created?.push(promise));
  } catch {
    // Bun and Deno have no such hooks, and `isHooked` stays set so that this is tried only once.
    return;
  }
  void Promise.resolve().then(() => {
    unhook();
    isHooked = false;
  });
}
