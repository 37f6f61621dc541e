/**
 * A member gets another name, address for its peers, or priority. Must stay recoverable: no quorum
 * changes, but a member with a higher priority takes over as leader.
 */

import { z } from 'zod';
import { memberOf } from '../../../packages/core/src/index.ts';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

export const update = memberFault({
  name: 'update',
  group: 'membership',
  needs: ['simulation', 'members'],
  summary: 'a member gets another name, peer address or priority',
  targets: ['leader', 'follower', 'random'],
  parameters: {
    name: z.string().optional(),
    peerAddress: z.string().optional(),
    priority: z.int().optional(),
  },
  draw: (draw) => ({
    ...(draw.chance('renamed', 500_000) && { name: draw.pick('name', ['', 'zürich-1']) }),
    ...(draw.chance('moved', 500_000) && { peerAddress: draw.pick('to', ['', '[::1]:7400']) }),
    priority: draw.between('priority', -1, 3),
  }),
  hit(world: RaftFaultWorld, { id, name }, given) {
    const configuration = world.leader()?.raft?.configuration;
    const known = configuration && memberOf(configuration, id);
    if (known === undefined) return null;
    const member = {
      ...known,
      name: given.name ?? known.name,
      peerAddress: given.peerAddress ?? known.peerAddress,
      priority: given.priority ?? known.priority,
    };
    world.changeMembership([{ type: 'update', member }], 'single');
    return { ...described(msg`the operator updates ${{ name }}: ${JSON.stringify(given)}`) };
  },
});
