/**
 * A classic mistake of operators: a member's disk is lost, and it is started again with its old id
 * and an empty directory. Must stay recoverable: the member must be refused (MEMBER_WIPED) before
 * it can vote or acknowledge anything a second time. The atlas permits this fault only where the
 * complete loss of the disk would be survivable. The only voter of a bootstrap is excluded: its old
 * flags create a cluster of one, which needs no other votes, so no other member could refuse it.
 * That is a known limit, not a safe case.
 */
import { z } from 'zod';
import { defineFault } from './define.ts';
import { resolve, target } from './target.ts';

export const amnesia = defineFault({
  name: 'amnesia',
  group: 'process',
  summary: 'a member restarts under its old id over an empty disk (it must be refused)',
  schema: z.strictObject({ target: target().default('random') }),
  subject: 'target',
  draw(draw) {
    return { target: draw.pick('target', ['leader', 'follower', 'random']) };
  },
  inject(world, parameters, draw) {
    const founders = world.plan.members.filter(({ learner }) => !learner);
    const victim = resolve(world, parameters.target, draw).find(
      ({ id, name }) => world.permits(id) && !(founders.length === 1 && founders[0]?.name === name),
    );
    if (victim === undefined) return null;
    world.amnesia(victim.id);
    return { sentence: `${victim.name} restarts under its old id over an empty disk` };
  },
});
