/**
 * All messages between the held members and all others wait, and are then delivered in order, as if
 * the whole network had paused. Must stay recoverable: nothing is lost; the members receive many
 * messages of old terms at once.
 */

import { z } from 'zod';
import { described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault, together } from './define.ts';
import { names, resolve, target } from './target.ts';

export const hold = defineFault({
  name: 'hold',
  group: 'network',
  needs: ['peers'],
  summary: 'all messages of some members wait, then are flushed in order',
  schema: z.strictObject({
    target: target().default('all'),
    direction: z.enum(['symmetric', 'inbound', 'outbound']).default('symmetric'),
  }),
  main: 'target',
  window: [200_000, 3_000_000],
  draw(draw) {
    return {
      target: draw.pick('target', ['all', 'leader', 'majority', 'minority', 'random']),
      direction: draw.pick('direction', ['symmetric', 'symmetric', 'inbound', 'outbound'] as const),
    };
  },
  inject(world, parameters, draw) {
    const held = resolve(world, parameters.target, draw);
    const releases: (() => void)[] = [];
    for (const member of held) {
      for (const other of world.current) {
        if (other === member) continue;
        if (parameters.direction !== 'inbound') releases.push(world.clog(member.id, other.id));
        if (parameters.direction !== 'outbound') releases.push(world.clog(other.id, member.id));
      }
    }
    if (releases.length === 0) return null;

    const which = parameters.direction === 'symmetric' ? 'all' : parameters.direction;
    return {
      ...described(msg`${which} messages of ${names(held)} are held`),
      heal: together(releases),
    };
  },
});
