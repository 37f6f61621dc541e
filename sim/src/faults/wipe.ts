/**
 * A member's disk is lost permanently. Its id never answers again, and a new member with a new id
 * and an empty disk replaces it: it joins as a learner, and the lost one is removed. Must stay
 * recoverable: the atlas permits this only while the other voters still hold a quorum of intact
 * copies in every configuration, so the lost (term, votedFor) belongs to an id that never votes
 * again. No seed draws it for programs, where it strikes only members of a `cluster()`.
 */

import type { FaultWorld, RaftFaultWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import { duration } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { membersFault } from './define.ts';

export const wipe = membersFault({
  name: 'wipe',
  group: 'process',
  needs: ['replacements'],
  summary: 'a disk is lost for good, and a new member replaces the old one',
  targets: ['leader', 'follower', 'random'],
  parameters: {
    /** Time until the new member asks to join. */
    rejoin: duration().default(500_000),
  },
  draw: (draw) => ({ rejoin: draw.between('rejoin', 50_000, 1_500_000) }),
  hit(world: FaultWorld & Pick<RaftFaultWorld, 'wipe'>, members, { rejoin }) {
    const victim = members.find(({ id }) => world.permits(id));
    if (victim === undefined) return null;
    world.wipe(victim.id, rejoin);
    return described(msg`${victim} loses its disk; a new member will take its place`);
  },
});
