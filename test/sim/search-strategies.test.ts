/** Proves, on a stand-in for a cluster, that the search by steps makes the moves it relies on. */
import { expect, test, vi } from 'vitest';
import { bareMajorities } from '../../sim/src/search/bare-majorities.ts';
import { Moves } from '../../sim/src/search/moves.ts';
import { phases } from '../../sim/src/search/phases.ts';
import { Randomness } from '../../sim/src/time/random.ts';
import { StreamDraw } from '../../sim/src/workloads/user-workload.ts';
import { pings, planOf, seeds } from './protocols/play.ts';

const { root } = planOf(pings(), {});

/** Five members that do nothing, except for what `behaviour` adds. */
function movesOf(seed, behaviour) {
  const target = {
    size: 5,
    steps: 0,
    last: { member: 0, kind: 0, isMoment: false },
    sent: [],
    isRunning: () => true,
    isWriting: () => false,
    dueAt: () => 0,
    servers: () => [],
    tick() {},
    crash() {},
    restart() {},
    disturb() {},
    ...behaviour,
  };
  return new Moves(target, new StreamDraw(new Randomness(root).stream('search', seed)));
}

test('most requests go to the member that accepts them, but every member gets some', () => {
  const asked = [];
  for (const seed of seeds(200))
    movesOf(seed, { servers: () => [3], request: (member) => asked.push(member) }).request();
  expect(asked.filter((member) => member === 3).length).toBeGreaterThan(100);
  expect(new Set(asked).size).toBe(5);
});

test('a phase in which nothing new happens ends, so crashed members are restarted', () => {
  for (const seed of seeds(20)) {
    const restart = vi.fn();
    const move = phases(movesOf(seed, { isRunning: () => false, restart }));
    for (let left = 100; left > 0; left -= 1) move();
    expect(restart, `seed ${seed}`).toHaveBeenCalled();
  }
});

test('a member outside the majority may get the messages that it missed in a later move', () => {
  let [now, late] = [0, 0];
  for (const seed of seeds(10)) {
    const moves = movesOf(seed, {
      tick(from) {
        for (let to = 0; to < 5; to += 1) this.sent.push({ from, to, type: 0, sentAt: now });
      },
      deliver({ sentAt }) {
        if (sentAt < now) late += 1;
      },
    });
    // This prevents suspended exchanges, whose messages would also be late.
    moves.draw.chance = () => false;
    const move = bareMajorities(moves);
    for (now = 0; now < 20; now += 1) move();
  }
  expect(late).toBeGreaterThan(0);
});
