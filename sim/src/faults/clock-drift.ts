/**
 * A member's clock runs too fast or too slowly from now on. Must stay recoverable: nothing is lost.
 * Safety never depends on clocks, except for leases within the stated bound: plans that exceed it
 * are marked (`beyondDriftBound`), and their lease reads need not be linearizable.
 */
import type { SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { drift } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

export const clockDrift = memberFault({
  name: 'clock-drift',
  group: 'clock',
  needs: ['simulation'],
  steps: ['drift'],
  summary: "a member's clock runs too fast or too slow",
  window: [1_000_000, 6_000_000],
  targets: ['leader', 'follower', 'random'],
  parameters: { drift: drift() },
  draw(draw) {
    const ppm = draw.pick('size', [100, 1_000, 10_000, 100_000, 500_000]);
    return { drift: draw.chance('slow', 500_000) ? -ppm : ppm };
  },
  hit: (world: SimulatedWorld, { id, name }, { drift: ppm }) => ({
    ...described(
      msg`the clock of ${{ name }} runs ${Math.abs(ppm) / 10_000} % ${ppm < 0 ? 'slow' : 'fast'}`,
    ),
    heal: world.clockDrift(id, ppm),
  }),
});
