/**
 * A voter, possibly the leader, becomes a learner: it continues to receive entries, but no longer
 * counts for quorums. Must stay recoverable: there is one change at a time, and unless the target
 * is named, enough voters remain to tolerate another failure.
 */

import { z } from 'zod';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { keepsQuorum, MIN_VOTERS } from './operator.ts';
import { currentVoters, resolveOne, target } from './target.ts';

export const demote = defineFault({
  name: 'demote',
  group: 'membership',
  needs: ['raft'],
  summary: 'a voter becomes a learner, possibly the leader',
  schema: z.strictObject({ target: target().default('follower') }),
  main: 'target',
  draw(draw) {
    return { target: draw.pick('target', ['leader', 'follower']) };
  },
  inject(world: RaftFaultWorld, parameters, draw) {
    const member = resolveOne(world, parameters.target, draw);
    const named = parameters.target.startsWith('n');
    if (member === null || (!named && currentVoters(world).length <= MIN_VOTERS)) return null;
    const changes = [{ type: 'demote', id: member.id }] as const;
    if (!named && !keepsQuorum(world, changes)) return null;
    world.changeMembership(changes, 'single');
    return { ...described(msg`the operator makes ${member} a learner`) };
  },
});
