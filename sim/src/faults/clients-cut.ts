/**
 * Clients cannot reach some members. Answers are lost, so clients must find out the outcome of
 * their commands by repeating them in the same session. Must stay recoverable: only messages are
 * lost, and no operation is executed twice.
 */

import { z } from 'zod';
import { CLIENTS, described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { membersFault, together } from './define.ts';
import { DIRECTIONS } from './partition.ts';
import { names } from './target.ts';

const EFFECTS = {
  symmetric: 'clients are cut off from',
  inbound: 'requests of clients do not reach',
  outbound: 'clients do not receive the answers of',
};

export const clientsCut = membersFault({
  name: 'clients-cut',
  group: 'clients',
  needs: ['simulation', 'clients'],
  summary: 'clients cannot reach some members, or do not receive their answers',
  window: [200_000, 3_000_000],
  defaultTarget: 'all',
  targets: ['all', 'leader', 'leader', 'majority', 'random'],
  parameters: { direction: z.enum(DIRECTIONS).default('symmetric') },
  draw: (draw) => ({ direction: draw.pick('direction', [...DIRECTIONS, 'outbound'] as const) }),
  hit(world, members, { direction }) {
    const heals: (() => void)[] = [];
    for (const member of members) {
      if (direction !== 'outbound') heals.push(world.block(CLIENTS, member.id));
      if (direction !== 'inbound') heals.push(world.block(member.id, CLIENTS));
    }
    return { ...described(msg`${EFFECTS[direction]} ${names(members)}`), heal: together(heals) };
  },
});
