/**
 * The state reaches a limit of one member. With `state` or `heap`, the member is restarted with the
 * present size as that limit, and later with its old one. With `disk`, its volume is nearly full.
 * Must stay recoverable: reads and deletions go on, and all writes work again afterwards.
 */
import { z } from 'zod';
import { described, type RaftFaultWorld } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

const LIMITED = ['state', 'heap', 'disk'] as const;

const SHOWN = {
  state: 'restarts with no room for more state',
  heap: 'restarts with no room for more state on its heap',
  disk: 'has a disk that is nearly full',
};

export const stateLimit = memberFault({
  name: 'state-limit',
  group: 'raft',
  needs: ['simulation', 'members'],
  summary: 'a member has no room for more state for a while',
  targets: ['leader', 'follower'],
  window: [300_000, 2_000_000],
  parameters: { of: z.enum(LIMITED).default('state') },
  draw: (draw) => ({ of: draw.pick('of', LIMITED) }),
  hit(world: RaftFaultWorld, member, { of }) {
    const heal = world.limitState(member.id, of);
    return heal ? { ...described(msg`${member} ${SHOWN[of]}`), heal } : null;
  },
});
