/** A time limit for users' code in the main thread. */
import { createContext, Script } from 'node:vm';
import type { Supervisor } from 'seedraft/replica';

/** For `migrate` and the indexes, in ms. By default a member allows a twentieth of it for a row. */
export const ROW_TIMEOUT = 5000;

/** An action that is stopped skips its `finally` blocks. */
export function timeLimit(timeout: number): Pick<Supervisor, 'timeout' | 'inTime'> {
  const [script, context] = [new Script('action()'), createContext({ action: null })];
  return {
    timeout,
    inTime(action) {
      context.action = action;
      try {
        script.runInContext(context, { timeout });
        return true;
      } catch (thrown) {
        if ((thrown as NodeJS.ErrnoException).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return false;
        throw thrown;
      }
    },
  };
}
