/**
 * A new member joins, as a learner or directly as a voter (which lowers fault tolerance until it
 * has caught up). Must stay recoverable: there is one change at a time, and the old and new quorums
 * intersect.
 */

import { z } from 'zod';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { MAX_VOTERS, memberOf, newMember } from './operator.ts';
import { currentVoters, newcomer } from './target.ts';

export const add = defineFault({
  name: 'add',
  group: 'membership',
  needs: ['raft'],
  summary: 'a new member joins as a learner or as a voter',
  schema: z.strictObject({
    with: newcomer().default('new'),
    role: z.enum(['learner', 'voter']).default('learner'),
    priority: z.int().optional(),
  }),
  main: 'with',
  variants: ['learner', 'voter'],
  draw(draw, variant = draw.pick('variant', ['learner', 'voter'])) {
    const role = variant === 'voter' ? 'voter' : 'learner';
    const priority = draw.chance('preferred', 300_000) && { priority: draw.between('by', -1, 3) };
    return { with: 'new', role, ...priority } as const;
  },
  inject(world: RaftFaultWorld, parameters) {
    if (parameters.with === 'new' && currentVoters(world).length >= MAX_VOTERS) return null;

    const member = newMember(world, parameters.with);
    const { role, priority = 0 } = parameters;
    const added = { ...memberOf(member, role), priority };
    world.changeMembership([{ type: 'add', member: added }], 'single');
    return {
      classes: [`add:${role}`],
      ...described(msg`the operator adds ${member} as a ${role}`),
    };
  },
});
