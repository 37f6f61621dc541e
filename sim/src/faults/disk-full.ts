/**
 * A disk is full: writes are refused (NO_SPACE), and existing data stays. Must stay recoverable:
 * nothing is lost; reads continue, writes are refused with the reason, and work again when there is
 * free space.
 */

import type { SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { membersFault } from './define.ts';
import { names } from './target.ts';

export const diskFull = membersFault({
  name: 'disk-full',
  group: 'disk',
  needs: ['files'],
  summary: 'a disk has no space left for a while',
  window: [300_000, 4_000_000],
  targets: ['leader', 'follower', 'random', 'majority'],
  hit(world: SimulatedWorld, members) {
    const full = members.filter(({ id }) => world.disk(id, { kind: 'full', on: true }));
    if (full.length === 0) return null;
    return {
      ...described(msg`no space is left on the disk of ${names(full)}`),
      heal: () => {
        for (const member of full) world.disk(member.id, { kind: 'full', on: false });
      },
    };
  },
});
