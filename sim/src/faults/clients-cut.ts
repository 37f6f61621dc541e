/**
 * Clients cannot reach some members. Answers are lost, so clients must find out the outcome of
 * their commands by repeating them in the same session. Must stay recoverable: only messages are
 * lost, and no operation is executed twice.
 */

import { z } from 'zod';
import { CLIENTS, described } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault, together } from './define.ts';
import { names, resolve, target } from './target.ts';

export const clientsCut = defineFault({
  name: 'clients-cut',
  group: 'clients',
  needs: ['simulation', 'clients'],
  summary: 'clients cannot reach some members, or do not receive their answers',
  schema: z.strictObject({
    target: target().default('all'),
    direction: z.enum(['symmetric', 'inbound', 'outbound']).default('symmetric'),
  }),
  main: 'target',
  window: [200_000, 3_000_000],
  draw(draw) {
    return {
      target: draw.pick('target', ['all', 'leader', 'leader', 'majority', 'random']),
      direction: draw.pick('direction', ['symmetric', 'inbound', 'outbound', 'outbound'] as const),
    };
  },
  inject(world, parameters, draw) {
    const members = resolve(world, parameters.target, draw);
    if (members.length === 0) return null;

    const heals: (() => void)[] = [];
    for (const member of members) {
      if (parameters.direction !== 'outbound') heals.push(world.block(CLIENTS, member.id));
      if (parameters.direction !== 'inbound') heals.push(world.block(member.id, CLIENTS));
    }

    const what =
      parameters.direction === 'inbound'
        ? 'requests of clients do not reach'
        : parameters.direction === 'outbound'
          ? 'clients do not receive the answers of'
          : 'clients are cut off from';
    return {
      ...described(msg`${what} ${names(members)}`),
      heal: together(heals),
    };
  },
});
