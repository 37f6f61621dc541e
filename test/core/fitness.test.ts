/** Proves: a member whose state is unfit leads only while no fit voter can. */
import { firstConfiguration } from 'seedraft/core';
import { expect, test } from 'vitest';
import { member, World } from './world.ts';

/** Member 1 leads, and member n has the nth priority. */
function led(...priorities: number[]) {
  const world = new World(17);
  const members = priorities.map((priority, at) => member(at + 1, 'voter', priority));
  for (const { id } of members) world.add(id, firstConfiguration(members));
  world.step(world.node(1), { type: 'Campaign', at: 0 });
  world.run(50);
  expect(world.leader().id).toBe(1);
  const setFit = (isFit, ...ids) => {
    for (const id of ids) world.step(world.node(id), { type: 'Fitness', at: world.now, isFit });
  };
  const transfer = (target) => {
    const id = world.nextId(world.node(1));
    world.step(world.node(1), { type: 'TransferLeadership', at: world.now, id, target });
    world.run(world.now + world.config.electionTimeoutMin);
    return world.replies.findLast(({ reply }) => reply.type === 'TransferReply').reply.result;
  };
  return { world, setFit, transfer, timeout: world.config.electionTimeoutMax };
}

test('a leader that is declined tries the next voter, unless its target was named', () => {
  const { setFit, transfer } = led(0, 0, 0, 0);
  setFit(false, 2, 3, 4);
  expect(transfer(0)).toMatchObject({ code: 'LAGGING', leader: 1 });
  setFit(true, 4);
  expect(transfer(2)).toMatchObject({ code: 'LAGGING', leader: 1 });
  expect(transfer(0)).toEqual({ outcome: 'transferred', to: 4 });
});

test.each([2, 3])('the fit voter wins an election, if member %i is unfit', (unfit) => {
  const { world, setFit } = led(0, 0, 0);
  setFit(false, unfit);
  world.crash(world.node(1));
  expect(world.until(() => world.leader() !== null)).toBe(true);
  expect(world.leader().id).toBe(5 - unfit);
});

test('an unfit member with the only complete log is elected, and hands over', () => {
  const { world, setFit } = led(0, 0, 0);
  world.isolate(3);
  world.propose(world.node(1), 'x');
  world.run(world.now + 50);
  setFit(false, 2);
  world.crash(world.node(1));
  world.heal();
  expect(world.until(() => world.leader()?.id === 2)).toBe(true);
  expect(world.until(() => world.leader()?.id === 3)).toBe(true);
});

test('an unfit leader stays while all are unfit, and gives way to the first that is fit', () => {
  const { world, setFit, timeout } = led(0, 0, 0);
  setFit(false, 1, 2, 3);
  world.run(world.now + 20 * timeout);
  expect(world.leaders.size).toBe(1);
  setFit(true, 3);
  expect(world.until(() => world.leader()?.id === 3, 2 * timeout)).toBe(true);
});

test('a preferred member gets the lead soon after a long restore', () => {
  const { world, setFit, timeout } = led(0, 0, 1);
  setFit(false, 3);
  world.run(world.now + 70 * timeout);
  expect(world.leaders.size).toBe(1);
  setFit(true, 3);
  expect(world.until(() => world.leader()?.id === 3, 4 * timeout)).toBe(true);
});
