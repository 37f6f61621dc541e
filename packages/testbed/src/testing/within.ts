/** A time limit for users' code outside of a worker. */
import { withHandlerLogs, withoutAmbient, withSubstitutes } from '#simulator';
import { timeLimit } from '#support/time-limit';

/** Node's `vm` takes no longer limit. */
const MAX_TIMEOUT = 2 ** 31 - 1;

/**
 * Runs code that may never return, with the traps set and without the output of handlers. Returns
 * null if it takes too long. `onStop` still sees `current` as the stopped code has left it.
 */
export function within<T>(timeout: number, action: () => T, onStop?: () => void): T | null {
  const { inTime } = timeLimit(Math.min(Math.ceil(timeout), MAX_TIMEOUT));
  let result: T | null = null;
  const run = (): void => {
    const isInTime = inTime(() => {
      result = action();
    });
    if (isInTime) return;
    result = null;
    onStop?.();
  };
  // A stopped action skips its `finally` blocks, so what it may replace is restored out here.
  withHandlerLogs(undefined, () => withSubstitutes(null, () => withoutAmbient(run, true)));
  return result;
}
