/**
 * A random walk: each message in transit and each pending write is as likely to come next as any
 * other. Ticks, requests and faults have fixed weights, so they are rare while much is in transit.
 */

import type { Moves, Strategy } from './moves.ts';

/** The relative weights of delivering one message, completing a write, and restarting. */
const MESSAGE = 100;
const WRITE = 200;
const RESTART = 10;

export const randomWalk: Strategy = (moves) => {
  const { target, draw, inTransit } = moves;
  const loss = draw.pick([0.1, 0.1, 0.3]);
  const others: readonly (readonly [weight: number, move: (member: number) => void])[] = [
    [30, (member) => moves.tick(member)],
    [target.hasClients ? 30 : 0, () => moves.request()],
    [draw.pick([1, 3, 10]), (member) => crash(moves, member)],
    [10, (member) => moves.deliverOld(member)],
    [3, (member) => moves.disturb(member)],
  ];
  const weightOfOthers = others.reduce((sum, [weight]) => sum + weight, 0);
  const weightOf = (member: number): number =>
    target.isRunning(member) ? WRITE * Number(target.isWriting(member)) : RESTART;

  return () => {
    let total = weightOfOthers + MESSAGE * inTransit.length;
    for (let member = 0; member < target.size; member += 1) total += weightOf(member);
    let left = moves.below(total);

    if (left < MESSAGE * inTransit.length) {
      const position = Math.floor(left / MESSAGE);
      if (draw.chance(loss)) moves.take(position);
      else moves.deliverAt(position);
      return;
    }
    left -= MESSAGE * inTransit.length;
    for (let member = 0; member < target.size; member += 1) {
      left -= weightOf(member);
      if (left >= 0) continue;
      if (target.isRunning(member)) moves.persist(member);
      else moves.restart(member);
      return;
    }
    for (const [weight, move] of others) {
      left -= weight;
      if (left >= 0) continue;
      move(moves.anyMember());
      return;
    }
  };
};

function crash(moves: Moves, member: number): void {
  if (moves.draw.chance(0.5)) moves.reboot(member);
  else moves.crash(member);
}
