/**
 * Several operators request changes at the same time, independently of each other. Must stay
 * recoverable: only one change is in progress at a time; the others are refused with a reason, or
 * follow later.
 */

import { z } from 'zod';
import type { MemberChange } from '../../../packages/core/src/index.ts';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import type { Text } from '../violations/text.ts';
import { join, msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { keepsQuorum, MIN_VOTERS, memberOf, newMember } from './operator.ts';
import { currentVoters } from './target.ts';

export const concurrentChanges = defineFault({
  name: 'concurrent-changes',
  group: 'membership',
  needs: ['simulation', 'raft'],
  summary: 'several membership changes are requested at once',
  schema: z.strictObject({
    count: z.int().min(2).max(8).default(3),
  }),
  main: 'count',
  draw(draw) {
    return { count: draw.between('count', 2, 4) };
  },
  inject(world: RaftFaultWorld, parameters, draw) {
    const voters = draw.shuffle('voters', currentVoters(world));
    if (world.leader() === null || voters.length < MIN_VOTERS) return null;

    const requested: Text[] = [];
    const removals: MemberChange[] = [];
    for (let ordinal = 0; ordinal < parameters.count; ordinal += 1) {
      const leaving = voters[ordinal >> 1];
      // Adds and removals alternate, so that the number of voters decreases by at most one.
      if (ordinal % 2 === 0 || leaving === undefined) {
        const joining = newMember(world);
        world.changeMembership([{ type: 'add', member: memberOf(joining, 'voter') }], 'single');
        requested.push(msg`add ${joining}`);
      } else {
        const removal = { type: 'remove', id: leaving.id } as const;
        if (keepsQuorum(world, [...removals, removal])) removals.push(removal);
        else continue;
        world.changeMembership([removal], 'single');
        requested.push(msg`remove ${leaving}`);
      }
    }
    return {
      ...described(msg`these membership changes are requested at once: ${join(requested)}`),
    };
  },
});
