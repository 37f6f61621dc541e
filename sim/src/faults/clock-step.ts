/**
 * A member's clock jumps forward, never back, since monotonic time stays monotonic. Must stay
 * recoverable: nothing is lost. This exceeds the assumptions of leases, so the plan is marked.
 */
import { described } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

/** Six weeks, for the timers of a user's machine. A jump costs no simulated time. */
const MAX_HOURS = 1_000;

export const clockStep = memberFault({
  name: 'clock-step',
  group: 'clock',
  summary: "a member's clock jumps forward",
  targets: ['leader', 'follower', 'random'],
  parameters: { by: duration(MAX_HOURS) },
  draw: (draw) => ({ by: draw.pick('by', [1_000, 50_000, 500_000, 5_000_000, 60_000_000]) }),
  hit(world, { id, name }, { by }) {
    world.clockStep(id, by);
    return { ...described(msg`the clock of ${{ name }} jumps ${by / 1000} ms ahead`) };
  },
});
