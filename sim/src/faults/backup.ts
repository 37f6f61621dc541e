/**
 * An operator backs up a running member. Must stay recoverable: the backup is the state at a single
 * index, and the member keeps running.
 */

import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { memberFault } from './define.ts';

export const backup = memberFault({
  name: 'backup',
  group: 'membership',
  needs: ['members'],
  summary: 'an operator backs up a running member',
  targets: ['leader', 'follower', 'random'],
  parameters: {
    /** The delay before the operator reads the next piece. */
    pause: duration().default(1000),
  },
  draw: (draw) => ({ pause: draw.pick('pause', [0, 1000, 20_000]) }),
  hit(world: RaftFaultWorld, { id, name, status }, { pause }) {
    if (status !== 'up') return null;
    world.backUp(id, pause);
    return { ...described(msg`a backup of ${{ name }} is taken`) };
  },
});
