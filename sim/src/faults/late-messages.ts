/**
 * The messages of one direction wait for about an election timeout, and then all arrive. Answers
 * thus meet requests that were just repeated or given up, and leases and terms that just ended.
 * Must stay recoverable: nothing is lost.
 */

import { z } from 'zod';
import { described } from '../engine/fault.ts';
import { PEER_TYPES } from '../engine/link.ts';
import type { MemberView } from '../plan/observer.ts';
import { ratio } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { defineFault, together } from './define.ts';
import { names, resolve, target } from './target.ts';

const DIRECTIONS = ['inbound', 'outbound'] as const;

export const lateMessages = defineFault({
  name: 'late-messages',
  group: 'network',
  needs: ['elections'],
  needsWith: { types: ['types'] },
  summary: 'messages to or from some members wait for about an election timeout',
  schema: z.strictObject({
    target: target().default('leader'),
    direction: z.enum(DIRECTIONS).default('inbound'),
    /** Only these wait. Heartbeats then go on, and requests are repeated without an election. */
    types: z.array(z.enum(PEER_TYPES)).min(1).optional(),
    /** The wait, between half of the shortest election timeout (0) and the longest (100 %). */
    length: ratio().default(500_000),
    /** Number of waits, with a heartbeat between them. The target is chosen anew for each. */
    times: z.int().min(1).max(100).default(1),
  }),
  main: 'target',
  variants: DIRECTIONS,
  draw: (draw, variant = draw.pick('variant', DIRECTIONS)) => ({
    // While one follower waits, the others keep committing.
    target: draw.pick('target', ['leader', 'follower', 'follower', 'follower']),
    direction: variant === 'inbound' ? ('inbound' as const) : ('outbound' as const),
    length: draw.between('length', 0, 100) * 10_000,
    times: draw.between('times', 3, 12),
  }),
  inject(world, { target: word, direction, types, length, times }, draw) {
    const { electionTimeoutMin, electionTimeoutMax, heartbeatInterval } = world.plan.raft;
    const shortest = electionTimeoutMin * 500;
    const wait = shortest + Math.floor(((electionTimeoutMax * 1000 - shortest) * length) / 1e6);

    const hold = (left: number): readonly MemberView[] => {
      const late = resolve(world, word, draw);
      const others = world.current.filter((member) => !late.includes(member));
      const [from, to] = direction === 'inbound' ? [others, late] : [late, others];
      const releases = from.flatMap((source) =>
        to.map((sink) => world.clog(source.id, sink.id, types)),
      );
      if (releases.length === 0 && left === times) return [];
      world.after(wait, together(releases));
      if (left > 1) world.after(wait + heartbeatInterval * 1000, () => hold(left - 1));
      return late;
    };

    const first = hold(times);
    if (first.length === 0) return null;
    const more =
      times > 1 ? `; this is repeated ${times - 1} more times for the target ${word}` : '';
    return {
      lasts: times * wait + (times - 1) * heartbeatInterval * 1000,
      classes: [`late-messages:${direction}`],
      ...described(
        msg`${direction} ${types?.join(' and ') ?? 'messages'} of ${names(first)} wait ${wait / 1000} ms${more}`,
      ),
    };
  },
});
