/**
 * All operations of a disk take a multiple of their usual time. Must stay recoverable: nothing is
 * lost, and the other members do not wait for it.
 */

import { z } from 'zod';
import type { SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

export const diskSlow = memberFault({
  name: 'disk-slow',
  group: 'disk',
  needs: ['simulation'],
  summary: 'a disk takes a multiple of its usual time',
  window: [500_000, 5_000_000],
  targets: ['leader', 'follower', 'random'],
  parameters: { factor: z.int().min(1).max(10_000).default(10) },
  draw: (draw) => ({ factor: draw.pick('factor', [3, 10, 30, 100]) }),
  hit(world: SimulatedWorld, { id, name }, { factor }) {
    if (!world.disk(id, { kind: 'slow', factor })) return null;
    return {
      ...described(msg`the disk of ${{ name }} is ${factor} times slower`),
      heal: () => void world.disk(id, { kind: 'slow', factor: 1 }),
    };
  },
});
