/** A time limit for the user's synchronous code, in members and in commands. */

import { Console } from 'node:console';
import { createRequire } from 'node:module';
import { PassThrough } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { createContext, Script } from 'node:vm';
import type { Supervisor } from '#replica';
import { cpuTime } from './cpu-time.ts';
import { deferOutput } from './deferred-output.ts';
import { assertFreeDescriptors } from './free-descriptors.ts';
import { keepLoopsInterruptible } from './interruptible-loops.ts';

export type TimeLimit = Pick<Supervisor, 'timeout' | 'inTime' | 'now' | 'cpuTime'>;

/** Node can be built without an inspector, and loading the module then throws. */
const inspector = process.features.inspector
  ? (createRequire(import.meta.url)('node:inspector') as { url(): string | undefined })
  : null;

export const isInspectorOpen = (): boolean => inspector?.url() !== undefined;

/**
 * Node loads some internal modules on first use, and a module that is interrupted while loading
 * stays broken. This preloads those that transactions and printing need.
 */
function loadLazyModules(): void {
  isDeepStrictEqual([], []);
  void globalThis.crypto;
  new Console(new PassThrough()).log(new Error('an error is formatted with its stack'));
}

/**
 * After `hardStop` ms an action is interrupted wherever it is, and its `finally` blocks do not run.
 * There is no limit while the inspector is open, which is checked on each call since it can be
 * opened at any time. Without free file descriptors, `inTime` throws EMFILE or ENFILE before the
 * action begins.
 */
export function timeLimit(timeout: number, hardStop = timeout): TimeLimit {
  // Real time must not enter a simulated run.
  const isSimulated = process.env.SEEDRAFT_SIMULATION !== undefined;
  const isOff = (): boolean => isSimulated || isInspectorOpen();
  if (!isSimulated) {
    loadLazyModules();
    keepLoopsInterruptible();
  }
  const [script, context] = [new Script('action()'), createContext({ action: null })];
  return {
    get timeout() {
      return isOff() ? Infinity : timeout;
    },
    now: () => performance.now(),
    cpuTime: isSimulated ? () => 0 : cpuTime,
    inTime(action) {
      if (isOff()) {
        action();
        return true;
      }
      assertFreeDescriptors();
      context.action = action;
      const flush = deferOutput();
      try {
        script.runInContext(context, { timeout: hardStop, displayErrors: false });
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
