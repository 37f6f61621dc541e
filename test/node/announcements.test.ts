/** Proves that a member forgets an announced address only once the log has committed it. */
import { memberOf } from 'seedraft/core';
import { expect, test } from 'vitest';
import { Monitor } from '../../packages/node/src/health/monitor.ts';
import { KnownPeers } from '../../packages/replica/src/membership/known-peers.ts';
import { member, voters, World } from '../core/world.ts';
import { temporaryFolder } from '../tools/members.ts';

const ANNOUNCED = 'new:1';
const FACTS = { process: '', version: '', name: '', peerAddress: '', clientAddress: '' };

/** Member 1 leads. Member `id` has a monitor, and member 3 has announced an address to it. */
function monitored(id: number) {
  const world = new World(17);
  for (const one of [1, 2, 3]) world.add(one, voters(1, 2, 3));
  world.step(world.node(1), { type: 'Campaign', at: 0 });
  world.run(50);

  const { raft } = world.node(id);
  const peers = new KnownPeers(id, 1, FACTS, () => raft.configuration);
  const announce = () =>
    peers.note('', { ...peers.introduction(id), from: 3, clientAddress: ANNOUNCED });
  const timers = new Map();
  const environment = {
    problems: { watch() {} },
    clock: { after: (delay, run) => timers.set(delay, run) },
    runningClock: { now: () => world.now },
    settings: { raft: world.config, credentials: {} },
    options: { directory: temporaryFolder(), start: { how: 'existing' } },
    machine: {},
    supervisor: null,
  };
  const monitor = new Monitor({ environment, replica: { raft, peers }, incarnation: '' });
  world.onStep = (node, _, { events }) => {
    if (node.id === id) for (const event of events) monitor.onRaftEvent(event);
  };

  function record(clientAddress: string) {
    const leader = world.leader();
    const changes = [{ type: 'update', member: { ...member(3), clientAddress } }];
    const order = { id: world.nextId(leader), changes, mode: 'single' };
    world.step(leader, { type: 'ChangeMembership', at: world.now, ...order });
    world.run(world.now + 20);
  }

  return {
    world,
    announce,
    record,
    checkpoint: () => timers.get(1000)(),
    logged: () => memberOf(raft.configuration, 3).clientAddress,
    announced: () => peers.get(3).clientAddress,
  };
}

test('a checkpoint forgets an address that is committed', () => {
  const { announce, record, checkpoint, announced } = monitored(2);
  announce();
  record(ANNOUNCED);
  checkpoint();
  expect(announced()).toBe('');
});

test('an address is kept if the log had it before, and has yet to learn that it was left', () => {
  const { announce, record, announced } = monitored(2);
  record(ANNOUNCED);
  announce();
  record('left:1');
  expect(announced()).toBe(ANNOUNCED);
});

test('an address is kept if the entry that records it is overwritten', () => {
  const { world, announce, record, checkpoint, logged, announced } = monitored(1);
  record('old:1');
  announce();
  world.isolate(1);
  record(ANNOUNCED);
  checkpoint();
  expect(logged()).toBe(ANNOUNCED);
  expect(world.until(() => world.leader()?.id > 1)).toBe(true);
  world.heal();
  expect(world.until(() => logged() === 'old:1')).toBe(true);
  expect(announced()).toBe(ANNOUNCED);
});

test('an address is kept if a snapshot replaces the entry that records it', () => {
  const { world, announce, record, logged, announced } = monitored(1);
  announce();
  world.isolate(1);
  record(ANNOUNCED);
  expect(world.until(() => world.leader()?.id > 1)).toBe(true);
  world.run(world.now + 50);
  record('other:1');
  for (const id of [2, 3]) world.compact(world.node(id), world.node(id).raft.lastApplied, 0);
  world.heal();
  expect(world.until(() => logged() === 'other:1')).toBe(true);
  expect(announced()).toBe(ANNOUNCED);
});
