/** A time limit for the user's synchronous code, in members and in commands. */
import { createContext, Script } from 'node:vm';
import type { Supervisor } from 'seedraft/replica';
import { deferOutput } from './deferred-output.ts';

/** An action can be stopped in any function that it calls, and then skips its `finally` blocks. */
export function timeLimit(timeout: number): Pick<Supervisor, 'timeout' | 'inTime'> {
  const [script, context] = [new Script('action()'), createContext({ action: null })];
  return {
    timeout,
    inTime(action) {
      context.action = action;
      const flush = deferOutput();
      try {
        script.runInContext(context, { timeout, displayErrors: false });
        return true;
      } catch (thrown) {
        if ((thrown as NodeJS.ErrnoException | null)?.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT')
          throw thrown;
        return false;
      } finally {
        context.action = null;
        flush();
      }
    },
  };
}
