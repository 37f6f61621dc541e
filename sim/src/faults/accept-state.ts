/**
 * An operator creates the file `accept-state` in the data directory of a member. Must stay
 * recoverable: a member that reports a wrong state serves it again, and the others take it. At any
 * other time the file has no effect.
 */
import { described, type RaftFaultWorld } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

export const acceptState = memberFault({
  name: 'accept-state',
  group: 'membership',
  needs: ['simulation', 'members'],
  inSwarms: false,
  summary: 'an operator tells a member to go on with its corrupt or disputed state',
  targets: ['random'],
  hit(world: RaftFaultWorld, member) {
    world.acceptState(member.id);
    return described(msg`an operator accepts the state of ${member}`);
  },
});
