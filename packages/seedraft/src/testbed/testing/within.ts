/** A time limit for users' code in the main thread. */
import { createContext, Script } from 'node:vm';
import { withoutAmbient } from '#simulator';

/** Runs code that may never return, with the traps set. Returns null if it takes too long. */
export function within<T>(timeout: number, action: () => T): T | null {
  const [script, context] = [new Script('action()'), createContext({ action })];
  try {
    // The traps are outside, since a script that is stopped skips its `finally` blocks.
    return withoutAmbient(() => script.runInContext(context, { timeout }) as T, true);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return null;
    throw thrown;
  }
}
