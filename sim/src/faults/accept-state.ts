/**
 * An operator creates the file `accept-state` in the data directory of a member. Must stay
 * recoverable: a member that reports a wrong state serves it again, and the others take it. At any
 * other time the file has no effect.
 */
import { described, type RaftFaultWorld } from '../engine/fault.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

export const acceptState = memberFault({
  name: 'accept-state',
  group: 'membership',
  summary: 'an operator tells a member to go on with its corrupt or disputed state',
  targets: ['random'],
  hit(world: RaftFaultWorld, member) {
    if (world.acceptState === undefined)
      throw new UserMistake(
        'the fault accept-state needs simulated members of a Raft cluster; remove the fault from the scenario',
      );
    world.acceptState(member.id);
    return described(msg`an operator accepts the state of ${member}`);
  },
});
