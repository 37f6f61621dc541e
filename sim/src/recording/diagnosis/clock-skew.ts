/** Tells whether a machine with tables fails only because its handlers read their members' clocks. */
import type { RunResult } from '../../engine/result.ts';
import { CLOCK_READ } from '../../machine/application.ts';
import type { UserSystem } from '../../machine/system.ts';
import { isSameFinding } from '../../violations/identity.ts';

export const USE_TIME =
  "Likely cause: clock skew, since this does not happen without it. Date and performance.now() read the clocks of one member, and can go back. Use the handler's time, which cannot: run(state, input, { time }).";

/** `run` repeats the plan of the failed run on a system. */
export function needsSkew(
  { notes, identity }: RunResult,
  own: UserSystem,
  run: (own: UserSystem) => RunResult,
): boolean {
  if (!(CLOCK_READ in notes) || identity === undefined) return false;
  const fails = (system: UserSystem): boolean => isSameFinding(identity, run(system).identity);
  const forRun: UserSystem['forRun'] = (setting) =>
    own.forRun!({ ...setting, isWithoutSkew: true });
  // Also confirm that it still fails with skew: module state can make any rerun pass.
  return !fails({ ...own, forRun }) && fails(own);
}
