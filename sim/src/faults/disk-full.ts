/**
 * A disk is full: writes are refused (NO_SPACE), and existing data stays. Must stay recoverable:
 * nothing is lost; reads continue, writes are refused with the reason, and work again when there is
 * free space.
 */

import { z } from 'zod';
import type { SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { names, resolve, target } from './target.ts';

export const diskFull = defineFault({
  name: 'disk-full',
  group: 'disk',
  needs: ['files'],
  summary: 'a disk has no space left for a while',
  schema: z.strictObject({ target: target().default('random') }),
  main: 'target',
  window: [300_000, 4_000_000],
  draw(draw) {
    return { target: draw.pick('target', ['leader', 'follower', 'random', 'majority']) };
  },
  inject(world: SimulatedWorld, parameters, draw) {
    const full = resolve(world, parameters.target, draw).filter((member) =>
      world.disk(member.id, { kind: 'full', on: true }),
    );
    if (full.length === 0) return null;
    return {
      ...described(msg`no space is left on the disk of ${names(full)}`),
      heal: () => {
        for (const member of full) world.disk(member.id, { kind: 'full', on: false });
      },
    };
  },
});
