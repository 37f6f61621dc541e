/**
 * An operator copies the state of a member while it works. Must stay recoverable: the copy is of
 * one index, and the member goes on.
 */
import type { RaftFaultWorld } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { memberFault } from './define.ts';

export const backup = memberFault({
  name: 'backup',
  group: 'membership',
  summary: 'an operator copies the state of a member while it works',
  targets: ['leader', 'follower', 'random'],
  parameters: {
    /** Until the operator reads the next piece. */
    pause: duration().default(1000),
  },
  draw: (draw) => ({ pause: draw.pick('pause', [0, 1000, 20_000]) }),
  hit(world: RaftFaultWorld, { id, name, status }, { pause }) {
    if (status !== 'up') return null;
    world.backUp(id, pause);
    return { sentence: `a backup of ${name} is taken` };
  },
});
