/**
 * A member, possibly the leader, is removed from the cluster. Must stay recoverable: there is one
 * change at a time, and a removed leader steps down only when its removal is committed. Unless the
 * target is named, members are removed only while enough voters remain to tolerate another failure.
 */

import { z } from 'zod';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { keepsQuorum, MIN_VOTERS } from './operator.ts';
import { currentVoters, resolveOne, target } from './target.ts';

export const remove = defineFault({
  name: 'remove',
  group: 'membership',
  needs: ['raft'],
  summary: 'a member is removed, possibly the leader',
  schema: z.strictObject({ target: target().default('follower') }),
  main: 'target',
  variants: ['leader', 'follower'],
  draw(_draw, variant = 'follower') {
    return { target: variant };
  },
  inject(world: RaftFaultWorld, parameters, draw) {
    const member = resolveOne(world, parameters.target, draw);
    const named = parameters.target.startsWith('n');
    if (member === null || (!named && currentVoters(world).length <= MIN_VOTERS)) return null;
    const role = member === world.leader() ? 'leader' : 'follower';
    const changes = [{ type: 'remove', id: member.id }] as const;
    if (!named && !keepsQuorum(world, changes)) return null;
    world.changeMembership(changes, 'single');
    return {
      ...described(msg`the operator removes ${member}, a ${role}`),
      classes: [`remove:${role}`],
    };
  },
});
