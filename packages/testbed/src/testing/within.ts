/** Limits the running time of user code when there is no watchdog thread. */
import {
  withAmbient,
  withHandlerLogs,
  withoutAmbient,
  withSubstitutes,
} from '../../../../sim/src/index.ts';
import { timeLimit } from '../../../support/src/index.ts';

/** The longest timeout to pass to Node's `vm`. */
const MAX_TIMEOUT = 2 ** 31 - 1;

/**
 * Runs code that may never return, with determinism checks on and handlers' logs off. Returns null
 * after `timeout` ms. `onStop` is called first, while `current` still names the interrupted
 * handler.
 */
export function within<T>(timeout: number, action: () => T, onStop?: () => void): T | null {
  const { inTime } = timeLimit(Math.min(Math.ceil(timeout), MAX_TIMEOUT));
  let result: T | null = null;
  const run = (): void => {
    // The time limit opens files and writes output. A library may have replaced those functions with
    // ones that read the clock, as graceful-fs does.
    const isInTime = withAmbient(() =>
      inTime(() => {
        result = withoutAmbient(action, true);
      }),
    );
    if (isInTime) return;
    result = null;
    onStop?.();
  };
  // An interrupted action skips its `finally` blocks, so these wrappers restore the global state.
  withHandlerLogs(undefined, () => withSubstitutes(null, () => withoutAmbient(run, true)));
  return result;
}
