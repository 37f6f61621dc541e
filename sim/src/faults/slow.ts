/**
 * Each step of a member takes longer (a busy processor, a noisy neighbour). Must stay recoverable:
 * nothing is lost; the member may lose its leadership, and the others must not wait for it.
 */
import type { SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

export const slow = memberFault({
  name: 'slow',
  group: 'process',
  needs: ['simulation'],
  summary: 'each step of a member takes longer',
  window: [500_000, 4_000_000],
  targets: ['leader', 'follower', 'random'],
  parameters: { delay: duration().default(20_000) },
  draw: (draw) => ({ delay: draw.pick('delay', [500, 2_000, 10_000, 50_000]) }),
  hit(world: SimulatedWorld, { id, name, status }, { delay }) {
    if (status !== 'up') return null;
    const message = msg`each step of ${{ name }} takes ${delay / 1000} ms longer`;
    return { ...described(message), heal: world.slow(id, delay) };
  },
});
