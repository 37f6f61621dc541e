/**
 * Everything that some members send to clients arrives late, and in order. Clients probe, ask other
 * members and give up meanwhile, so answers meet requests that were repeated or have timed out.
 * Must stay recoverable: nothing is lost, and no operation is executed twice.
 */

import { z } from 'zod';
import { CLIENTS, described } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { defineFault, together } from './define.ts';
import { names, resolve, target } from './target.ts';

export const slowAnswers = defineFault({
  name: 'slow-answers',
  group: 'clients',
  needs: ['simulation', 'members'],
  summary: 'the answers of some members reach the clients late',
  schema: z.strictObject({ target: target().default('all'), delay: duration().default(500_000) }),
  main: 'target',
  window: [500_000, 3_000_000],
  draw: (draw) => ({
    target: draw.pick('target', ['all', 'leader', 'leader', 'random']),
    delay: draw.pick('delay', [100_000, 300_000, 700_000, 1_500_000]),
  }),
  inject(world, { target: word, delay }, draw) {
    const members = resolve(world, word, draw);
    if (members.length === 0) return null;
    const latency = { distribution: 'uniform', minimum: delay, mean: delay } as const;
    return {
      ...described(msg`the answers of ${names(members)} take ${delay / 1000} ms`),
      heal: together(members.map(({ id }) => world.tune(id, CLIENTS, { latency }))),
    };
  },
});
