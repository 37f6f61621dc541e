/** Tells whether a machine with tables fails only because its handlers read skewed clocks. */
import type { RunResult } from '../../engine/result.ts';
import { CLOCK_READ } from '../../machine/application.ts';
import type { UserSystem } from '../../machine/system.ts';
import { isSameFinding } from '../../violations/identity.ts';

export const USE_TIME =
  "Likely cause: clock skew, since this failure does not occur without it. Date and performance.now() read the clocks of one member, and can go back. Use the handler's time, which never goes back: run(state, input, { time }).";

/** `run(system)` must repeat the failed run on `system`, with the same settings and faults. */
export function needsSkew(
  { notes, identity }: RunResult,
  own: UserSystem,
  run: (own: UserSystem) => RunResult,
): boolean {
  if (!(CLOCK_READ in notes) || identity === undefined) return false;
  const fails = (system: UserSystem): boolean => isSameFinding(identity, run(system).identity);
  const forRun: UserSystem['forRun'] = (setting) =>
    own.forRun!({ ...setting, isWithoutSkew: true });
  // Also confirm that a rerun with skew still fails. Module-level state in the user's code could
  // make every rerun pass.
  return !fails({ ...own, forRun }) && fails(own);
}
