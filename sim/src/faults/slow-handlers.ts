/**
 * The handlers of a definition with tables take time: within their limit, while the host pauses, up
 * to their deadline, or until a hard stop. Must stay recoverable: only the call that has used up
 * its time fails, no row is lost, and the leader stays. Or some rows of a timer are always slow, or
 * end the process of their leader, and the other rows and the commands must go on.
 */

import { z } from 'zod';
import { described, type RaftFaultWorld } from '../engine/fault.ts';
import { ratio } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { crashEach, crashFor } from './crash.ts';
import { defineFault, together } from './define.ts';
import { names, resolve, target } from './target.ts';

const KINDS = ['duration', 'pause', 'deadline', 'stop'] as const;
/** No swarm draws these: with a row that never runs, a correct definition may miss its goals. */
const BAD_ROWS = ['slow-row', 'fatal-row'] as const;
const RESTART_AFTER = 1_000_000;

const EFFECTS = {
  duration: 'takes long, within its limit',
  pause: 'is paused beyond its limit',
  deadline: 'reaches its deadline',
  stop: 'is stopped in an endless loop',
  'slow-row': 'never returns for a row',
  'fatal-row': 'ends the process for a row',
};

export const slowHandlers = defineFault({
  name: 'slow-handlers',
  group: 'process',
  needs: ['simulation', 'tables'],
  inSwarms: false,
  summary: 'with tables: handlers take long, are paused, or exceed their time limit',
  schema: z.strictObject({
    kind: z.enum([...KINDS, ...BAD_ROWS]).default('duration'),
    target: target().default('all'),
    share: ratio().default(100_000),
  }),
  main: 'kind',
  variants: KINDS,
  window: [500_000, 3_000_000],
  draw: (draw, variant) => ({
    kind: variant as (typeof KINDS)[number],
    target: draw.pick('target', ['all', 'all', 'leader']),
    share: draw.pick('share', [20_000, 100_000, 500_000]),
  }),
  inject(world: RaftFaultWorld, { kind, target: word, share }, draw) {
    const members = resolve(world, word, draw);
    if (members.length === 0) return null;

    let hasStruck = false;
    const onStruck = world.postponed((name: string) => {
      if (!hasStruck)
        world.report('slow-handlers', msg`a handler of ${{ name }} ${EFFECTS[kind]}`, [
          `slow-handlers:${kind}`,
        ]);
      hasStruck = true;
    });
    const endProcess = (name: string): void =>
      world.after(0, () => {
        const victims = members.filter((member) => member.name === name);
        crashEach(world, victims, (victim) => {
          crashFor(world, victim, 'kept', RESTART_AFTER);
        });
      });
    const fault = { kind, share, onStruck, endProcess };
    return {
      ...described(
        msg`${share / 10_000} % of the handlers of ${names(members)} become slow (${kind})`,
      ),
      isPending: true,
      classes: [],
      heal: together(members.map(({ id }) => world.slowHandlers(id, fault))),
    };
  },
});
