/**
 * A classic operator error: a member's disk is lost, and it is started again with its old id
 * and an empty directory. Must stay recoverable: the member must be refused (MEMBER_WIPED) before
 * it can vote or acknowledge anything a second time. The atlas permits this fault only where the
 * complete loss of the disk would be survivable.
 *
 * The only initial voter is excluded. Its old flags bootstrap a cluster of one, which needs no
 * other votes, so no other member could refuse it. That is a known limit, not a safe case.
 */

import type { SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { membersFault } from './define.ts';

export const amnesia = membersFault({
  name: 'amnesia',
  group: 'process',
  needs: ['simulation', 'loss', 'peers'],
  steps: ['wipe'],
  summary: 'a member restarts under its old id with an empty disk (it must be refused)',
  targets: ['leader', 'follower', 'random'],
  hit(world: SimulatedWorld, members) {
    const initialVoters = world.plan.members.filter(({ learner }) => !learner);
    const victim = members.find(
      ({ id, name }) =>
        world.permits(id) && !(initialVoters.length === 1 && initialVoters[0]?.name === name),
    );
    if (victim === undefined) return null;
    world.amnesia(victim.id);
    return described(msg`${victim} restarts under its old id with an empty disk`);
  },
});
