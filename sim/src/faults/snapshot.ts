/**
 * A member is told to take a snapshot now. Must stay recoverable: the snapshot and the entries
 * after it are equivalent to the whole log (S19).
 */

import { z } from 'zod';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { names, resolve, target } from './target.ts';

export const snapshot = defineFault({
  name: 'snapshot',
  group: 'membership',
  needs: ['raft'],
  summary: 'a member takes a snapshot now',
  schema: z.strictObject({
    target: target().default('random'),
    /** The number of requests that arrive together. */
    times: z.int().min(1).max(100).optional(),
  }),
  main: 'target',
  draw(draw) {
    return {
      target: draw.pick('target', ['leader', 'follower', 'all', 'lagging follower']),
      ...(draw.chance('again', 500_000) && { times: 3 }),
    };
  },
  inject(world: RaftFaultWorld, parameters, draw) {
    const members = resolve(world, parameters.target, draw).filter(
      (member) => member.status === 'up',
    );
    if (members.length === 0) return null;
    for (let left = parameters.times ?? 1; left > 0; left -= 1) {
      for (const member of members) world.ask(member.id, { type: 'Snapshot' });
    }
    return {
      ...described(
        msg`${names(members)} ${members.length > 1 ? 'are' : 'is'} told to take a snapshot`,
      ),
    };
  },
});
