/**
 * Steps a host's wall clock, as NTP or an operator would. Its timers and its monotonic clock are
 * not affected.
 */

import type { MemberId } from '../../../packages/core/src/index.ts';
import { described, type FaultWorld } from '../engine/fault.ts';
import type { Micros } from '../time/clock.ts';
import { signedDuration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

/**
 * A simulation whose hosts have wall clocks. The simulation of a user's protocol is not one, since
 * its members have only monotonic clocks.
 */
interface DatedWorld extends FaultWorld {
  wallClockStep(id: MemberId, by: Micros): void;
}

const STEPS = [5_000, 50_000, 500_000, 5_000_000, 60_000_000];

export const wallClockStep = memberFault({
  name: 'wall-clock-step',
  group: 'clock',
  needs: ['dates'],
  summary: "a host's date jumps forward or back, while its timers go on",
  targets: ['random'],
  variants: ['forward', 'back'],
  parameters: { by: signedDuration() },
  draw: (draw, variant) => ({ by: draw.pick('by', STEPS) * (variant === 'back' ? -1 : 1) }),
  hit(world: DatedWorld, { id, name }, { by }) {
    world.wallClockStep(id, by);
    const direction = by < 0 ? 'back' : 'forward';
    return {
      ...described(
        msg`the wall clock of ${{ name }} is set ${direction} by ${Math.abs(by) / 1000} ms`,
      ),
      classes: [`wall-clock-step:${direction}`],
    };
  },
});
