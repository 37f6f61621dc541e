/**
 * The callbacks of promises that users' code leaves behind. A run is synchronous, so they run only
 * after it, unless its caller has provided a way to run them at once.
 */
import { withAmbient } from '../time/ambient.ts';

export const callbacks: { runNow: (() => void) | null } = { runNow: null };

let failures: unknown[] | null = null;

/**
 * Reports what went wrong in such a callback, even if the callback catches it. If no run can fail
 * for it any more, it becomes an unhandled rejection, which fails a test runner.
 */
export function failLate(error: unknown): void {
  // biome-ignore lint/style/noRestrictedGlobals: this is reached only outside of a run.
  if (failures === null) void Promise.reject(error);
  else failures.push(error);
}

/** Runs the waiting callbacks, if that is possible. Returns what they have passed to `failLate`. */
export function runCallbacks(): readonly unknown[] {
  const { runNow } = callbacks;
  if (runNow === null || failures !== null) return [];
  const found: unknown[] = [];
  failures = found;
  try {
    // Node's own callbacks run too, and libraries may read the clock.
    withAmbient(runNow);
  } finally {
    failures = null;
  }
  return found;
}
