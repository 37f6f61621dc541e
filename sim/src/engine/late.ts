/**
 * The callbacks of promises that users' code leaves behind. A run is synchronous, so they run only
 * after it, unless its caller has provided a way to run them at once.
 */
import { withAmbient } from '../time/access.ts';
import { lateFailuresOf } from '../time/late.ts';

export const callbacks: { runNow: (() => void) | null } = { runNow: null };

/** Runs the waiting callbacks, if that is possible. Returns what they have passed to `failLate`. */
export function runCallbacks(): readonly unknown[] {
  const { runNow } = callbacks;
  // Node's own callbacks run too, and libraries may read the clock. Those of a run stay sealed.
  return runNow === null ? [] : lateFailuresOf(() => withAmbient(runNow));
}
