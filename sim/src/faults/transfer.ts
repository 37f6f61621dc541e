/**
 * An operator requests a transfer of leadership (dissertation 3.10). Sometimes the leader's message
 * reaches its successor late, when that may have moved to another term and must refuse. Must stay
 * recoverable: nothing is lost; an unfinished transfer ends by itself, and the old leader
 * continues.
 */

import { z } from 'zod';
import type { RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { resolveOne, target } from './target.ts';

export const transfer = defineFault({
  name: 'transfer',
  group: 'membership',
  needs: ['raft'],
  summary: 'leadership is handed over on request',
  schema: z.strictObject({
    to: target().default('follower'),
    /** The request names no successor, so the leader chooses one. */
    unnamed: z.boolean().optional(),
    /** The operator immediately sends a second request, with a random successor. */
    again: z.boolean().optional(),
    /** Delay of the leader's messages to its successor. */
    late: duration().optional(),
  }),
  main: 'to',
  draw(draw) {
    return {
      to: draw.pick('to', ['follower', 'follower', 'lagging follower', 'learner']),
      ...(draw.chance('unnamed', 300_000) && { unnamed: true }),
      ...(draw.chance('again', 150_000) && { again: true }),
      ...(draw.chance('late', 400_000)
        ? { late: draw.between('late by', 200_000, 1_500_000) }
        : {}),
    };
  },
  inject(world: RaftFaultWorld, parameters, draw) {
    const leader = world.leader();
    const successor = resolveOne(world, parameters.to, draw, 'to');
    if (leader === null || successor === null || successor === leader) return null;

    const { unnamed = false, again = false } = parameters;
    world.ask(leader.id, { type: 'TransferLeadership', target: unnamed ? 0 : successor.id });
    const other = again ? resolveOne(world, 'random', draw, 'again') : null;
    if (other !== null) world.ask(leader.id, { type: 'TransferLeadership', target: other.id });

    const to = unnamed ? 'the best successor' : successor;
    const instead = other === null ? '' : msg`, then to ${other} instead`;
    const asked = msg`${leader} is asked to hand leadership to ${to}${instead}`;
    if (parameters.late === undefined) return { ...described(asked) };
    world.after(parameters.late, world.clog(leader.id, successor.id));
    return {
      ...described(
        msg`${asked}; ${successor} gets the leader's messages ${parameters.late / 1000} ms late`,
      ),
    };
  },
});
