/**
 * A member stops for a while without noticing (SIGSTOP, a long garbage collection, a suspended
 * machine). Afterwards its timers fire in a burst, and many messages are waiting. Must stay
 * recoverable: nothing is lost, and the member must not rely on what it knew before (a lease, its
 * leadership).
 */

import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { membersFault, together } from './define.ts';
import { names } from './target.ts';

export const pause = membersFault({
  name: 'pause',
  group: 'process',
  needs: ['pauses'],
  aliases: ['stop'],
  summary: 'a member stops for a while, then its timers fire in a burst',
  window: [50_000, 3_000_000],
  targets: ['leader', 'leader', 'follower', 'random', 'minority'],
  hit(world, members) {
    const paused = members.filter(({ status }) => status === 'up');
    if (paused.length === 0) return null;
    return {
      heal: together(paused.map(({ id }) => world.pause(id))),
      ...described(msg`${names(paused)} ${paused.length > 1 ? 'are' : 'is'} paused`),
    };
  },
});
