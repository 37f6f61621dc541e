/**
 * Drives a run of programs. The real event loop turns once before each step, so that promises
 * settle. Nothing else may be asynchronous, or the seed would not determine the run.
 */
import { isComputing } from '../loader/computing.ts';
import { watchRealWork } from '../loader/real-work.ts';
import type { ProgramWorld } from './world.ts';

/** Calls `next` once per turn of the event loop, and resolves with its first non-null result. */
export async function drive<T>(world: ProgramWorld, next: () => T | null): Promise<T> {
  const onRejection = (reason: unknown): void => world.uncaught(reason, 'unhandledRejection');
  // A test runner's listeners would report rejections that the program handles itself.
  const others = process.listeners('unhandledRejection');
  process.removeAllListeners('unhandledRejection').on('unhandledRejection', onRejection);
  process.setUncaughtExceptionCaptureCallback((error) =>
    world.uncaught(error, 'uncaughtException'),
  );

  // Node's own streams continue in later turns, which take no virtual time.
  let hasImmediates = false;
  const unwatch = watchRealWork(
    (error) => world.uncaught(error),
    () => {
      hasImmediates = true;
    },
  );

  try {
    return await new Promise<T>((resolve, reject) => {
      const turn = (): void => {
        try {
          const result = isComputing() || hasImmediates ? null : next();
          if (result === null) scheduleTurn();
          else resolve(result);
        } catch (error) {
          reject(error as Error);
        }
      };
      // Yield after every event: HTTP/2 advances in native code without a hook.
      const scheduleTurn = (): void => {
        setImmediate(turn);
        hasImmediates = false;
      };
      scheduleTurn();
    });
  } finally {
    // Rejections from the last step are reported one turn later.
    await new Promise((resolve) => {
      setImmediate(resolve);
    });

    unwatch();
    for (const { tcp } of world.members) tcp.forgetOwners();
    process.off('unhandledRejection', onRejection);
    for (const other of others) process.on('unhandledRejection', other);
    process.setUncaughtExceptionCaptureCallback(null);
  }
}
