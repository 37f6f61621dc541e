/**
 * A search strategy that runs in rounds: a message arrives in the round after it was sent, or
 * never. A network partition lasts for some rounds, and is then replaced by another.
 */

import { has, type MemberSet, type Strategy } from './moves.ts';

export const rounds: Strategy = (moves) => {
  const { target, draw, inTransit } = moves;
  const period = draw.pick([2, 4, 8, 16, 32]);
  const interruptions = draw.pick([0.05, 0.3]);
  const reboots = draw.pick([0, 0.03, 0.15]);
  const oldMessages = draw.pick([0, 0.1]);
  const disturbances = draw.pick([0, 0.1]);
  const requests = target.hasClients ? draw.pick([0.2, 0.5]) : 0;
  const punctuality = draw.pick([0, 0.9]);
  let round = 0;
  let minority: MemberSet = 0;

  const interrupt = (member: number): void => {
    if (draw.chance(reboots)) moves.reboot(member);
    else if (draw.chance(oldMessages)) moves.deliverOld(member);
    else if (draw.chance(disturbances)) moves.disturb(member);
    else if (draw.chance(requests)) moves.request();
    else moves.tick(draw.chance(punctuality) ? moves.nextDue() : member);
  };

  return () => {
    if (round % period === 0) minority = draw.chance(0.2) ? 0 : moves.anySet(target.size >> 1);
    round += 1;
    for (let member = 0; member < target.size; member += 1) {
      // Bound the loop, since a member may start a new write whenever one completes.
      for (let left = 8; left > 0 && target.isWriting(member); left -= 1) moves.persist(member);
    }
    const isQuiet = inTransit.length === 0;
    for (let left = inTransit.length; left > 0; left -= 1) {
      const position = moves.below(left);
      const { from, to } = inTransit[position]!;
      if (has(minority, from) === has(minority, to)) moves.deliverAt(position);
      else moves.take(position);
    }
    if (isQuiet || draw.chance(interruptions)) interrupt(moves.anyMember());
  };
};
