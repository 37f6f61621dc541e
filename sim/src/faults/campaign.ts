/**
 * An operator orders a member to start an election now; voters with a live leader still refuse.
 * Must stay recoverable: nothing is lost, and there is at most one leader per term.
 */

import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

export const campaign = memberFault({
  name: 'campaign',
  group: 'process',
  needs: ['simulation', 'raft'],
  summary: 'an operator orders a member to start an election now',
  targets: ['follower', 'lagging follower', 'random'],
  hit(world: RaftFaultWorld, { id, name, status }) {
    if (status !== 'up') return null;
    world.campaign(id);
    return { ...described(msg`${{ name }} is ordered to campaign`) };
  },
});
