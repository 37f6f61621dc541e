/**
 * A member's disk is set back to an older copy of itself: all that is on it is intact, and entries
 * that the member acknowledged are missing. Recovery it must leave possible: raft/old-copies.ts
 * sees to it that a leader which remembers them is the first that the member hears; the atlas
 * permits it only while the other voters hold a quorum of intact copies.
 */
import { z } from 'zod';
import type { Fault, RaftFaultWorld } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { resolve, target } from './target.ts';

const schema = z.strictObject({
  target: target().default('follower'),
  /** Of the copy. */
  age: duration().default(500_000),
});
type Parameters = z.output<typeof schema>;

export const oldCopy: Fault<Parameters, RaftFaultWorld> = {
  name: 'old-copy',
  group: 'disk',
  summary:
    'a member restarts from an older copy of its disk (it must not vote before it caught up)',
  schema,
  subject: 'target',
  draw(draw) {
    return { target: 'follower', age: draw.between('age', 50_000, 2_000_000) };
  },
  inject(world, parameters, draw) {
    const victim = resolve(world, parameters.target, draw).find(({ id }) => world.permits(id));
    if (victim === undefined || !world.setBack(victim.id, parameters.age)) return null;
    return {
      sentence: `${victim.name} will be set back to its disk as it is now, ${parameters.age / 1000} ms later`,
      classes: [],
    };
  },
};
