/**
 * A learner becomes a voter. Must stay recoverable: there is one change at a time; a learner that
 * lags may be promoted, so the others must still be a quorum.
 */

import { z } from 'zod';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { memberOf, newMember, whenCaughtUp } from './operator.ts';
import { resolveOne, target } from './target.ts';

export const promote = defineFault({
  name: 'promote',
  group: 'membership',
  needs: ['raft'],
  summary: 'a learner becomes a voter (a new learner joins first when there is none)',
  schema: z.strictObject({ target: target().default('learner') }),
  main: 'target',
  draw() {
    return { target: 'learner' };
  },
  inject(world: RaftFaultWorld, parameters, draw) {
    const learner = resolveOne(world, parameters.target, draw);
    if (learner !== null) {
      world.changeMembership([{ type: 'promote', id: learner.id }], 'single');
      return { ...described(msg`the operator promotes ${learner}`) };
    }

    if (parameters.target !== 'learner' || world.leader() === null) return null;
    const joining = newMember(world);
    world.changeMembership([{ type: 'add', member: memberOf(joining, 'learner') }], 'single');
    whenCaughtUp(world, joining, 10_000_000, () => {
      world.changeMembership([{ type: 'promote', id: joining.id }], 'single');
      world.report('promote', msg`the operator promotes ${joining}, which has caught up`, [
        'promote',
      ]);
    });
    return {
      classes: [],
      isPending: true,
      ...described(msg`${joining} joins, to be promoted once it has caught up`),
    };
  },
});
