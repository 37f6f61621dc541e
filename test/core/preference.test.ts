/** Proves: a preferred member gets the lead if it can take it soon, and otherwise costs little. */
import { firstConfiguration } from 'seedraft/core';
import { describe, expect, test } from 'vitest';
import { Subject } from './subject.ts';
import { member, World } from './world.ts';

/** Member 1 leads, and member n has the nth priority. */
function led(...priorities: number[]): World {
  const world = new World(17);
  const members = priorities.map((priority, at) => member(at + 1, 'voter', priority));
  for (const { id } of members) world.add(id, firstConfiguration(members));
  world.step(world.node(1), { type: 'Campaign', at: 0 });
  world.run(50);
  expect(world.leader().id).toBe(1);
  return world;
}

test('a preferred member that cannot win causes few elections, and leads once it can', () => {
  const world = led(1, 0, 0, 0, 2);
  for (const id of [2, 3, 4]) world.cut.add(`5>${id}`).add(`${id}>5`);
  world.run(100 * world.config.electionTimeoutMax);
  expect(world.leaders.size).toBeGreaterThan(1);
  expect(world.leaders.size).toBeLessThanOrEqual(9);
  world.heal();
  expect(world.until(() => world.leader()?.id === 5, 120_000)).toBe(true);
});

test('all members count a handover once, whoever began it', () => {
  const world = led(0, 0, 1);
  expect(world.until(() => world.leader()?.id === 3)).toBe(true);
  world.run(world.now + 50);
  const waits = [1, 2].map((id) =>
    world
      .node(id)
      .raft.state()
      .offers.map(({ length }) => length),
  );
  const first = [2 * world.config.electionTimeoutMax];
  expect(waits).toEqual([first, first]);
});

test('a repeated request for votes counts as one handover', () => {
  const world = led(0, 0, 1);
  world.knobs = { ...world.knobs, duplicate: 1 };
  expect(world.until(() => world.leader()?.id === 3)).toBe(true);
  world.run(world.now + 50);
  const { offers } = world.node(2).raft.state();
  expect(offers).toMatchObject([{ length: 2 * world.config.electionTimeoutMax }]);
});

test('an ordinary election of a preferred member does not count as a handover', () => {
  const world = new World(17);
  const members = [member(1, 'voter', 1), member(2), member(3)];
  for (const { id } of members) world.add(id, firstConfiguration(members));
  world.step(world.node(1), { type: 'Campaign', at: 0 });
  expect(world.until(() => world.leader()?.id === 1)).toBe(true);
  expect(world.node(2).raft.state().offers).toEqual([]);
});

test("an operator's transfers to and from a preferred member do not delay its return", () => {
  const world = led(0, 0, 1);
  const { electionTimeoutMax } = world.config;
  const transfer = (target) => {
    const leader = world.leader();
    world.step(leader, {
      type: 'TransferLeadership',
      at: world.now,
      id: world.nextId(leader),
      target,
    });
    expect(world.until(() => world.leader()?.id === target)).toBe(true);
    world.run(world.now + 20);
  };
  for (const target of [3, 2, 3, 2, 3, 2, 3, 1, 3, 1]) transfer(target);
  expect(world.until(() => world.leader()?.id === 3, 3 * electionTimeoutMax)).toBe(true);
});

test('a preferred member that declines does not keep the next one from leading', () => {
  const world = led(0, 1, 2);
  world.step(world.node(3), { type: 'PersistFailed', at: world.now, seq: 1, code: 'NO_SPACE' });
  expect(world.until(() => world.leader()?.id === 2)).toBe(true);
});

test.each([
  ['takes the lead', [5, 5, 20], 3],
  ['takes the lead if the others are as slow', [70, 70, 70], 3],
  ['is offered nothing', [5, 5, 120], 1],
])('under load, a preferred member %s: disks of %j ms', (_, delays, leader) => {
  const world = led(0, 0, 1);
  for (const node of world.nodes.values()) node.diskDelay = delays[node.id - 1];
  while (world.now < 2000 && world.leader()?.id === 1) {
    world.propose(world.node(1), 'x');
    world.run(world.now + 4);
  }
  expect(world.now < 2000).toBe(leader === 3);
  world.run(world.now + (leader === 3 ? 500 : 0));
  expect(world.leader().id).toBe(leader);
  const isRefused = world.replies.some(({ reply }) => reply.result.code === 'TRANSFERRING');
  expect(isRefused).toBe(leader === 3);
});

describe('offers to the preferred member 3', () => {
  const configuration = firstConfiguration([member(1), member(2), member(3, 'voter', 1)]);
  const handover = (subject, from, term) =>
    subject.ask({
      type: 'RequestVote',
      from,
      term,
      lastLogIndex: 9,
      lastLogTerm: 1,
      transfer: true,
    });
  const offers = ({ raft }) => raft.state().offers.map((one) => [one.isLearned, one.length]);
  /** The subject has made an offer as the leader of term 1. */
  function offered() {
    const subject = new Subject({ configuration });
    subject.step({ type: 'Campaign' });
    subject.elect(2);
    subject.acknowledge(3, 1);
    for (let i = 0; i < 10 && offers(subject).length === 0; i += 1) {
      subject.wait(30);
      subject.acknowledge(3, 1);
    }
    expect(offers(subject)).toEqual([[false, 200]]);
    return subject;
  }

  test('an own offer stays when that member hands over, as for a slow disk', () => {
    const subject = offered();
    handover(subject, 3, 2);
    handover(subject, 2, 3);
    expect(offers(subject)).toEqual([[false, 200]]);
  });

  test('learned offers build on each other, beside the own one', () => {
    const subject = offered();
    for (const term of [4, 6]) handover(subject, 3, term);
    expect(offers(subject)).toEqual([
      [false, 200],
      [true, 3200],
    ]);
  });

  test('a learned offer stays if that member has lost the lead, and another hands over', () => {
    const subject = new Subject({ configuration });
    handover(subject, 3, 2);
    handover(subject, 2, 4);
    expect(offers(subject)).toEqual([[true, 200]]);
  });
});
