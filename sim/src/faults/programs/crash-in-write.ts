/**
 * A program is killed, or its machine loses power, in the middle of its work on files: between two
 * calls, also synchronous ones, or inside a large write. `crash` only strikes between callbacks.
 */

import { z } from 'zod';
import { described } from '../../engine/fault.ts';
import type { MemberView } from '../../plan/observer.ts';
import { duration } from '../../time/units.ts';
import { msg } from '../../violations/text.ts';
import { crashFor } from '../crash.ts';
import { defineFault, together } from '../define.ts';
import { names, resolve, target } from '../target.ts';
import type { ProgramFaultWorld } from './world.ts';

const DISKS = ['kept', 'dropped', 'torn'] as const;

export const crashInWrite = defineFault({
  name: 'crash-in-write',
  group: 'process',
  needs: ['programs', 'files'],
  summary: 'a program crashes between two changes to its files, or inside one',
  schema: z.strictObject({
    /** Of several machines, the first to get there crashes. */
    target: target().default('all'),
    /** The number of calls that still change or sync a file. */
    changes: z.number().int().min(1).default(1),
    /** Crashes during an append that crosses a sector boundary, and keeps only its first part. */
    tear: z.literal(true).optional(),
    disk: z.enum([...DISKS, 'drawn']).default('drawn'),
    within: duration().default(2_000_000),
    restart: duration().default(500_000),
  }),
  main: 'target',
  variants: DISKS,
  draw: (draw, variant) => ({
    target: 'all',
    changes: draw.pick('changes', [1, 1, 1, 2, 2, 3, 4, 5, 7, 12]),
    disk: DISKS.find((one) => one === variant) ?? ('drawn' as const),
    within: 2_000_000,
    restart: draw.pick('restart', [1_000, 50_000, 500_000]),
  }),

  inject(world: ProgramFaultWorld, { target: word, changes, tear, disk, within, restart }, draw) {
    const chosen = resolve(world, word, draw);
    if (chosen.length === 0) return null;

    const crash = world.postponed((victim: MemberView): void => {
      cancel();
      crashFor(world, victim, disk, restart);
      const data = disk === 'drawn' ? '' : `, unsynced data ${disk}`;
      const moment = tear ? 'inside an append, which is torn' : 'while it changes its files';
      const message = msg`${victim} crashes ${moment}${data}, and restarts after ${restart / 1000} ms`;
      world.report('crash-in-write', message, [`crash-in-write:${disk}`]);
    });
    const cancel = together(
      chosen.map((member) =>
        tear
          ? world.tearAppend(member.id, () => crash(member))
          : world.interruptWrites(member.id, changes, () => crash(member)),
      ),
    );
    world.after(within, cancel);

    const who = chosen.length > 1 ? 'one of ' : '';
    const message = msg`${who}${names(chosen)} will crash when it changes its files`;
    return { ...described(message), heal: cancel, classes: [], isPending: true };
  },
});
