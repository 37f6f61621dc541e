/**
 * All messages between the held members and all others wait, and are then delivered in order, as if
 * the whole network had paused. Must stay recoverable: nothing is lost; the members receive many
 * messages of old terms at once.
 */

import { z } from 'zod';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { membersFault, together } from './define.ts';
import { DIRECTIONS } from './partition.ts';
import { names } from './target.ts';

export const hold = membersFault({
  name: 'hold',
  group: 'network',
  needs: ['peers'],
  summary: 'all messages of some members wait, then are flushed in order',
  window: [200_000, 3_000_000],
  defaultTarget: 'all',
  targets: ['all', 'leader', 'majority', 'minority', 'random'],
  parameters: { direction: z.enum(DIRECTIONS).default('symmetric') },
  draw: (draw) => ({ direction: draw.pick('direction', ['symmetric', ...DIRECTIONS] as const) }),
  hit(world, held, { direction }) {
    const releases: (() => void)[] = [];
    for (const member of held) {
      for (const other of world.current) {
        if (other === member) continue;
        if (direction !== 'inbound') releases.push(world.clog(member.id, other.id));
        if (direction !== 'outbound') releases.push(world.clog(other.id, member.id));
      }
    }
    if (releases.length === 0) return null;

    const which = direction === 'symmetric' ? 'all' : direction;
    return {
      ...described(msg`${which} messages of ${names(held)} are held`),
      heal: together(releases),
    };
  },
});
