/**
 * A member's disk is rolled back to an older copy: everything on it is intact, but entries that the
 * member acknowledged are missing. Must stay recoverable: raft/old-copies.ts ensures that the
 * member first hears from a leader that remembers those entries, and the atlas permits the fault
 * only while the other voters hold a quorum of intact copies.
 */

import { z } from 'zod';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { resolve, target } from './target.ts';

const schema = z.strictObject({
  target: target().default('follower'),
  /** The age of the copy. */
  age: duration().default(500_000),
});

export const oldCopy = defineFault({
  name: 'old-copy',
  group: 'disk',
  needs: ['simulation', 'raft'],
  summary:
    'a member restarts from an older copy of its disk (it must not vote until it has caught up)',
  schema,
  main: 'target',
  draw(draw) {
    return { target: 'follower', age: draw.between('age', 50_000, 2_000_000) };
  },
  inject(world: RaftFaultWorld, parameters, draw) {
    const victim = resolve(world, parameters.target, draw).find(({ id }) => world.permits(id));
    if (victim === undefined || !world.setBack(victim.id, parameters.age)) return null;
    return {
      ...described(
        msg`${victim} has its disk copied, and will restart from that copy ${parameters.age / 1000} ms later`,
      ),
      classes: [],
      isPending: true,
    };
  },
});
