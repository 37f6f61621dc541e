/**
 * A program that has restarted crashes once more, after it has recovered and written. A recovery
 * may seem to work, and still leave a file in which later writes are lost, such as a log that goes
 * on behind a torn record.
 */

import { z } from 'zod';
import { described } from '../../engine/fault.ts';
import type { MemberView } from '../../plan/observer.ts';
import { duration } from '../../time/units.ts';
import { msg } from '../../violations/text.ts';
import { crashFor } from '../crash.ts';
import { defineFault } from '../define.ts';
import { names, target } from '../target.ts';
import { type ProgramFaultWorld, resolveWithDown } from './world.ts';

const NAME = 'crash-again';

export const crashAgain = defineFault({
  name: NAME,
  group: 'process',
  needs: ['programs'],
  summary: 'a program that has restarted crashes again, after it has recovered and written',
  schema: z.strictObject({
    /** Of several machines, the first to get there crashes. */
    target: target().default('all'),
    /**
     * How long after the program's first write since recovery the crash comes. The delay gives the
     * program time to acknowledge that write.
     */
    after: duration().default(200_000),
    disk: z.enum(['kept', 'dropped', 'torn', 'drawn']).default('drawn'),
    within: duration().default(20_000_000),
    restart: duration().default(500_000),
  }),
  main: 'target',
  draw: (draw) => ({
    target: 'all',
    after: draw.pick('after', [20_000, 100_000, 100_000, 400_000]),
    disk: 'drawn' as const,
    within: 20_000_000,
    restart: draw.pick('restart', [1_000, 50_000, 500_000]),
  }),

  inject(world: ProgramFaultWorld, { target: word, after, disk, within, restart }, draw) {
    const chosen = resolveWithDown(world, word, draw);
    if (chosen.length === 0) return null;

    const watches = chosen.map(({ id }) => world.watchRecovery(id));
    let victim: MemberView | undefined;
    const hasRecovered = (): boolean => {
      victim = chosen.find((_, position) => watches[position]!());
      return victim !== undefined;
    };
    const crash = (member: MemberView): void => {
      // Another fault may have crashed this program in the meantime.
      if (!watches[chosen.indexOf(member)]!()) return;
      crashFor(world, member, disk, restart);
      const message = msg`${member} crashes again after its recovery, and restarts after ${restart / 1000} ms`;
      world.report(NAME, message, [NAME]);
    };
    world.when(hasRecovered, within, () => world.after(after, () => crash(victim!)));

    const who = chosen.length > 1 ? 'one of ' : '';
    const message = msg`${who}${names(chosen)} will crash after its next recovery`;
    return { ...described(message), classes: [], isPending: true };
  },
});
