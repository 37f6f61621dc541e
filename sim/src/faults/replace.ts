/**
 * One member, possibly the leader, is replaced by another: the new one joins as a learner, catches
 * up, and replaces the old one in one joint change. Must stay recoverable: a quorum of each
 * configuration is always up, unless another fault prevents it.
 */

import { z } from 'zod';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { newMember, replaceMember } from './operator.ts';
import { newcomer, resolveOne, target } from './target.ts';

export const replace = defineFault({
  name: 'replace',
  group: 'membership',
  needs: ['members'],
  summary: 'a new member replaces another, possibly the leader',
  schema: z.strictObject({
    target: target().default('random'),
    with: newcomer().default('new'),
  }),
  main: 'target',
  variants: ['leader', 'follower'],
  draw(_draw, variant = 'follower') {
    return { target: variant, with: 'new' };
  },
  inject(world: RaftFaultWorld, parameters, draw) {
    const leaving = resolveOne(world, parameters.target, draw);
    if (leaving === null) return null;
    const role = leaving === world.leader() ? 'leader' : 'follower';
    const joining = newMember(world, parameters.with);
    replaceMember(world, leaving.id, joining);
    return {
      ...described(msg`the operator replaces ${leaving}, a ${role}, by ${joining}`),
      classes: [`replace:${role}`],
    };
  },
});
