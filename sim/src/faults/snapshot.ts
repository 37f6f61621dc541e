/**
 * A member is told to take a snapshot now. Must stay recoverable: the snapshot and the entries
 * after it are equivalent to the whole log (S19).
 */

import { z } from 'zod';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { membersFault } from './define.ts';
import { names } from './target.ts';

export const snapshot = membersFault({
  name: 'snapshot',
  group: 'membership',
  needs: ['raft'],
  summary: 'a member takes a snapshot now',
  targets: ['leader', 'follower', 'all', 'lagging follower'],
  parameters: {
    /** The number of requests that arrive together. */
    times: z.int().min(1).max(100).optional(),
  },
  draw: (draw) => (draw.chance('again', 500_000) ? { times: 3 } : {}),
  hit(world: RaftFaultWorld, members, { times = 1 }) {
    const up = members.filter(({ status }) => status === 'up');
    if (up.length === 0) return null;
    for (let left = times; left > 0; left -= 1) {
      for (const { id } of up) world.ask(id, { type: 'Snapshot' });
    }
    return described(msg`${names(up)} ${up.length > 1 ? 'are' : 'is'} told to take a snapshot`);
  },
});
