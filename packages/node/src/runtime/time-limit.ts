/** A time limit for the user's synchronous code, in members and in commands. */

import { Console } from 'node:console';
import { PassThrough } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import type { Supervisor } from '../../../replica/src/index.ts';
import { cpuTime } from './cpu-time.ts';
import { deferOutput } from './deferred-output.ts';
import { isInspectorOpen, vmWatchdog, type Watchdog } from './hard-stop.ts';
import { keepLoopsInterruptible } from './interruptible-loops.ts';

export type TimeLimit = Pick<Supervisor, 'timeout' | 'inTime' | 'now' | 'cpuTime'>;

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
 * opened at any time. `inTime` also throws what the watchdog throws.
 */
export function timeLimit(
  timeout: number,
  hardStop = timeout,
  makeWatchdog: () => Watchdog = vmWatchdog,
): TimeLimit {
  // Real time must not enter a simulated run.
  const isSimulated = process.env.SEEDRAFT_SIMULATION !== undefined;
  const isOff = (): boolean => isSimulated || isInspectorOpen();
  if (!isSimulated) {
    loadLazyModules();
    keepLoopsInterruptible();
  }
  const watchdog = isSimulated ? null : makeWatchdog();
  return {
    get timeout() {
      return isOff() ? Infinity : timeout;
    },
    now: () => performance.now(),
    cpuTime: isSimulated ? () => 0 : cpuTime,
    inTime(action) {
      if (watchdog === null || isOff()) {
        action();
        return true;
      }
      const flush = deferOutput();
      try {
        return watchdog(action, hardStop);
      } finally {
        flush();
      }
    },
  };
}
