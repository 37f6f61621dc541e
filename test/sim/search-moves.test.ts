/** Tests what the search by steps does under every strategy, on a system that only takes notes. */
import { expect, test } from 'vitest';
import { takeSteps } from '../../sim/src/search/search.ts';
import { expandSeed, Randomness } from '../../sim/src/time/random.ts';
import { StreamDraw } from '../../sim/src/workloads/user-workload.ts';

const LENGTH = 400;

/** A run of three members, each of which sends to the others when it gets a tick or a request. */
function runOf(seed: number) {
  const running = [true, true, true];
  /** By link: how many steps each delivered message took. */
  const delays = new Map<string, number[]>();
  const losses: number[] = [];
  const broadcast = (from: number): void => {
    target.steps += 1;
    for (const to of [0, 1, 2])
      if (to !== from) target.sent.push({ from, to, type: 0, at: target.steps });
  };
  const target = {
    size: 3,
    hasClients: true,
    mayReorder: false,
    mayLoseDisks: true,
    steps: 0,
    last: { member: 0, kind: 0, isMoment: false },
    sent: [],
    isRunning: (member) => running[member],
    isWriting: () => false,
    dueAt: () => 0,
    servers: () => [],
    deliver({ from, to, at }) {
      delays.getOrInsert(`${from}->${to}`, []).push(target.steps - at);
      target.steps += 1;
    },
    persist() {},
    tick: broadcast,
    request: broadcast,
    crash(member, losesDisk) {
      running[member] = false;
      if (losesDisk) losses.push(target.steps);
    },
    restart(member) {
      running[member] = true;
    },
    disturb() {},
  };
  const stream = new Randomness(expandSeed(String(seed))).stream('search');
  takeSteps(target, new StreamDraw(stream), LENGTH);
  return { delays: [...delays.values()], losses };
}

const runs = Array.from({ length: 100 }, (_, seed) => runOf(seed));

test('in some runs, a link delivers many messages and each of them late', () => {
  const isSlow = (delays: number[]): boolean => delays.length >= 10 && Math.min(...delays) >= 10;
  expect(runs.filter(({ delays }) => delays.some(isSlow)).length).toBeGreaterThan(5);
});

test('the first disk of a run is lost in any quarter of it', () => {
  const quarters = runs.map(({ losses }) => Math.floor((4 * losses[0]) / LENGTH));
  for (const quarter of [0, 1, 2, 3])
    expect(quarters.filter((one) => one === quarter).length).toBeGreaterThan(3);
});
