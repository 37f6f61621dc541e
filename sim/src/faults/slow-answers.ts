/**
 * Everything that some members send to clients arrives late, and in order. Clients probe, ask other
 * members and give up meanwhile, so answers meet requests that were repeated or have timed out.
 * Must stay recoverable: nothing is lost, and no operation is executed twice.
 */

import { CLIENTS, described } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { membersFault, together } from './define.ts';
import { names } from './target.ts';

export const slowAnswers = membersFault({
  name: 'slow-answers',
  group: 'clients',
  needs: ['simulation', 'members'],
  summary: 'the answers of some members reach the clients late',
  window: [500_000, 3_000_000],
  defaultTarget: 'all',
  targets: ['all', 'leader', 'leader', 'random'],
  parameters: { delay: duration().default(500_000) },
  draw: (draw) => ({ delay: draw.pick('delay', [100_000, 300_000, 700_000, 1_500_000]) }),
  hit(world, members, { delay }) {
    const latency = { distribution: 'uniform', minimum: delay, mean: delay } as const;
    return {
      ...described(msg`the answers of ${names(members)} take ${delay / 1000} ms`),
      heal: together(members.map(({ id }) => world.tune(id, CLIENTS, { latency }))),
    };
  },
});
