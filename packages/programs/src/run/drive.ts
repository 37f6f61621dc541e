/**
 * Drives a run of programs. The real event loop turns once before each step, so that promises
 * settle. Nothing else may be asynchronous, or the seed would not determine the run.
 */
import process from 'node:process';
import { setImmediate } from 'node:timers';
import { switchTo } from '../kernel/context.ts';
import { isComputing } from '../loader/computing.ts';
import { watchRealWork } from '../loader/real-work.ts';
import { prepareRealm } from '../shims/realm/realm.ts';
import type { ProgramWorld } from './world.ts';

/** Calls `next` once per turn of the event loop, and resolves with its first non-null result. */
export async function drive<T>(world: ProgramWorld, next: () => T | null): Promise<T> {
  const cleanRealm = prepareRealm();
  const onRejection = (reason: unknown, promise: unknown): void =>
    world.uncaught(reason, 'unhandledRejection', promise);
  // A test runner's listeners would report rejections that the program handles itself.
  const others = process.listeners('unhandledRejection');
  process.removeAllListeners('unhandledRejection').on('unhandledRejection', onRejection);
  const ignore = (): void => {};
  process.on('rejectionHandled', ignore);
  process.setUncaughtExceptionCaptureCallback((error) =>
    world.uncaught(error, 'uncaughtException'),
  );

  // Node's own streams continue in later turns, which take no virtual time.
  let hasImmediates = false;
  const watch = watchRealWork(
    (message) => world.metRealWork(message),
    () => {
      hasImmediates = true;
    },
  );
  // Each turn starts without the async context that a program has left behind.
  const clean = watch.context;

  try {
    return await new Promise<T>((resolve, reject) => {
      const turn = (): void => {
        try {
          const isSettled = !isComputing() && !hasImmediates;
          if (isSettled) switchTo(null);
          const result = isSettled ? next() : null;
          if (result === null) scheduleTurn();
          else clean.runInAsyncScope(setImmediate, null, resolve, result);
        } catch (error) {
          clean.runInAsyncScope(setImmediate, null, reject, error);
        }
      };
      // Yield after every event: HTTP/2 advances in native code without a hook.
      const scheduleTurn = (): void => {
        clean.runInAsyncScope(setImmediate, null, turn);
        hasImmediates = false;
      };
      scheduleTurn();
    });
  } finally {
    // The last step's promises have settled, in the turn before the result.
    watch.stop();
    world.stop();
    switchTo(null);
    world.sharedChanges = cleanRealm();
    process.off('unhandledRejection', onRejection).off('rejectionHandled', ignore);
    for (const other of others) process.on('unhandledRejection', other);
    process.setUncaughtExceptionCaptureCallback(null);
  }
}
