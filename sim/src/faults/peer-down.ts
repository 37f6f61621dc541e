/**
 * Members are notified that the leader's process has ended, as in production when a connection
 * breaks and nothing listens any more. The report is true, shortly after a crash of the leader, or
 * false, if something else refused the connection. Must stay recoverable: the leader returns, and a
 * false alarm costs at most an election.
 */

import { z } from 'zod';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { crashFor, isRunning, restartIfDown } from './crash.ts';
import { defineFault } from './define.ts';
import { names, resolve, target } from './target.ts';

export const peerDown = defineFault({
  name: 'peer-down',
  group: 'process',
  needs: ['simulation', 'raft'],
  summary: "members are notified, truly or falsely, that the leader's process has ended",
  schema: z.strictObject({
    /** The member whose process is reported. */
    target: target().default('leader'),
    alarm: z.enum(['right', 'wrong']).default('right'),
    /** The members to notify. */
    to: target().default('all'),
    /** Each is notified after a random delay of up to this much. */
    within: duration().default(20_000),
    /** After a true report: time until the member restarts. */
    restart: duration().default(500_000),
  }),
  main: 'target',
  variants: ['right', 'wrong'],
  draw(draw, variant) {
    return {
      target: draw.chance('leader', 900_000) ? 'leader' : 'random',
      alarm: variant === 'wrong' ? 'wrong' : 'right',
      to: draw.pick('to', ['all', 'all', 'majority', 'follower', 'random']),
      within: draw.pick('within', [0, 2_000, 20_000, 300_000]),
      restart: draw.between('restart', 1_000, 1_500_000),
    } as const;
  },
  inject(world: RaftFaultWorld, { target: about, alarm, to, within, restart }, draw) {
    const [subject] = resolve(world, about, draw, 'about').filter(isRunning);
    if (subject === undefined) return null;
    const notified = resolve(world, to, draw, 'to').filter(
      (one) => one !== subject && isRunning(one),
    );
    if (notified.length === 0) return null;

    if (alarm === 'right') {
      crashFor(world, subject, 'drawn', restart);
    }
    for (const one of notified) {
      const late = draw.between(`late.${one.id}`, 0, within);
      world.after(late, () => {
        if (one.status === 'up') world.hears(one.id, subject.id);
      });
    }

    const truth = alarm === 'right' ? 'and it does crash' : 'but it is still running';
    return {
      heal: () => restartIfDown(world, subject),
      classes: [`peer-down:${alarm}`],
      ...described(msg`${names(notified)} are told that ${subject} is gone, ${truth}`),
    };
  },
});
