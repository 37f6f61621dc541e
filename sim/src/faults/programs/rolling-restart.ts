/**
 * After all other faults, restarts each program that embeds the Raft core, one at a time. Stored
 * data is checked only at startup, so the writes since the last crash would otherwise go unchecked.
 */
import { z } from 'zod';
import { described } from '../../engine/fault.ts';
import { msg } from '../../violations/text.ts';
import { defineFault } from '../define.ts';
import { names, target } from '../target.ts';
import { type ProgramFaultWorld, resolveWithDown } from './world.ts';

const NAME = 'rolling-restart';

export const rollingRestart = defineFault({
  name: NAME,
  group: 'process',
  needs: ['programs', 'cores'],
  summary: 'once all other faults are over, the members crash and restart one by one',
  schema: z.strictObject({
    target: target().default('all'),
    disk: z.enum(['kept', 'dropped', 'torn', 'drawn']).default('drawn'),
  }),
  main: 'target',
  draw: () => ({ target: 'all', disk: 'drawn' as const }),

  inject(world: ProgramFaultWorld, { target: word, disk }, draw) {
    const chosen = resolveWithDown(world, word, draw);
    if (chosen.length === 0) return null;
    for (const member of chosen) {
      const restart = world.postponed<void>(() => {
        world.crash(member.id, disk);
        world.report(NAME, msg`${member} crashes, and restarts at once`, [NAME]);
        world.restart(member.id);
      });
      world.restartAfterHealing(member.id, restart);
    }
    const message = msg`the members among ${names(chosen)} will restart one by one, after all other faults`;
    return { ...described(message), classes: [], isPending: true };
  },
});
