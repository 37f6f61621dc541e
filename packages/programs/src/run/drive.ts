/**
 * The asynchronous driver of a run of programs: before each step the real event loop turns once, so
 * that promises are settled. Nothing else may be asynchronous, so that a seed determines a run.
 */
import { isComputing } from '../loader/computing.ts';
import { watchRealWork } from '../loader/real-work.ts';
import type { ProgramWorld } from './world.ts';

/** `next`: returns null while the run continues. */
export async function drive<T>(world: ProgramWorld, next: () => T | null): Promise<T> {
  const onRejection = (reason: unknown): void => world.uncaught(reason, 'unhandledRejection');
  // Test runners listen too, and would take rejections that a program handles for their own.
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
          if (result === null) takeTurn();
          else resolve(result);
        } catch (error) {
          reject(error as Error);
        }
      };
      // One for each event: HTTP/2 goes on in native code, once in a turn, and nothing tells of
      // that.
      const takeTurn = (): void => {
        setImmediate(turn);
        hasImmediates = false;
      };
      takeTurn();
    });
  } finally {
    // Promises that the last step rejected are told in the turn after it.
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
