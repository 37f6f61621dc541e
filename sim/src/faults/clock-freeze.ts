/**
 * A member's clock stands still while the member continues to handle messages. Must stay
 * recoverable: nothing is lost, and its timers do not fire meanwhile. This exceeds the assumptions
 * of leases, so the plan is marked.
 */
import type { SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

export const clockFreeze = memberFault({
  name: 'clock-freeze',
  group: 'clock',
  needs: ['simulation'],
  summary: "a member's clock stands still while the member keeps running",
  window: [200_000, 3_000_000],
  targets: ['leader', 'follower', 'random'],
  hit: (world: SimulatedWorld, { id, name }) => ({
    ...described(msg`the clock of ${{ name }} stands still`),
    heal: world.clockFreeze(id),
  }),
});
