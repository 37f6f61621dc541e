/**
 * A member stops for a while without noticing (SIGSTOP, a long garbage collection, a suspended
 * machine). Afterwards its timers fire in a burst, and many messages are waiting. Must stay
 * recoverable: nothing is lost, and the member must not rely on what it knew before (a lease, its
 * leadership).
 */

import { z } from 'zod';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault, together } from './define.ts';
import { names, resolve, target } from './target.ts';

export const pause = defineFault({
  name: 'pause',
  group: 'process',
  needs: ['pauses'],
  aliases: ['stop'],
  summary: 'a member stops for a while, then its timers fire in a burst',
  schema: z.strictObject({ target: target().default('random') }),
  main: 'target',
  window: [50_000, 3_000_000],
  draw(draw) {
    return { target: draw.pick('target', ['leader', 'leader', 'follower', 'random', 'minority']) };
  },
  inject(world, parameters, draw) {
    const paused = resolve(world, parameters.target, draw).filter(
      (member) => member.status === 'up',
    );
    if (paused.length === 0) return null;
    const resumes = paused.map((member) => world.pause(member.id));
    return {
      heal: together(resumes),
      ...described(msg`${names(paused)} ${paused.length > 1 ? 'are' : 'is'} paused`),
    };
  },
});
