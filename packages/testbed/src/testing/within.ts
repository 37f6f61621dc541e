/** A time limit for users' code outside of a worker. */
import { withoutAmbient } from '#simulator';
import { timeLimit } from '#support/time-limit';

/** Runs code that may never return, with the traps set. Returns null if it takes too long. */
export function within<T>(timeout: number, action: () => T): T | null {
  const { inTime } = timeLimit(timeout);
  let result: T | null = null;
  const run = (): void => {
    result = action();
  };
  // The traps are outside, since an action that is stopped skips its `finally` blocks.
  return withoutAmbient(() => inTime(run), true) ? result : null;
}
