/**
 * An operator pauses commands or timers, and later resumes them. Must stay recoverable: none runs
 * in between, and afterwards timers, keys and the results of effects catch up.
 */
import { z } from 'zod';
import { described, type RaftFaultWorld } from '../engine/fault.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';

const KINDS = ['commands', 'timers', 'both'] as const;

export const switches = defineFault({
  name: 'switches',
  group: 'membership',
  needs: ['simulation', 'switches'],
  needsWith: { timers: ['tables'], both: ['tables'] },
  inSwarms: false,
  summary: 'with tables: an operator pauses commands or timers',
  schema: z.strictObject({ paused: z.enum(KINDS).default('both') }),
  main: 'paused',
  window: [100_000, 1_000_000],
  draw: (draw) => ({ paused: draw.pick('paused', KINDS) }),
  inject(world: RaftFaultWorld, { paused }) {
    // The rules of the built-in store expect keys to expire on time, so its timers must run.
    const names = paused === 'both' ? (['commands', 'timers'] as const) : [paused];
    const shown = names.join(' and ');
    const onPaused = world.postponed<void>(() =>
      world.report('switches', msg`${shown} are paused`, ['switches']),
    );
    return {
      ...described(msg`an operator asks to pause ${shown}`),
      isPending: true,
      classes: [],
      heal: world.pauseSwitches(names, onPaused),
    };
  },
});
