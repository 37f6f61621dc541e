/**
 * Tests the forward jump of the log index after a restore. Members that were restored separately
 * each have their own target index. Proves that they all jump to the same index before they accept
 * a command, despite crashes, lost messages and full disks. The jump preserves the state. No
 * cluster jumps twice, or after it has accepted a command since the restore.
 */

import { expect, test } from 'vitest';
import { MIN_JUMP } from '../../packages/replica/src/index.ts';
import { type ClusterOptions, TestCluster } from './cluster.ts';

const ADD = {
  type: 'Command',
  sessionId: 0,
  sequence: 0,
  firstIncomplete: 0,
  command: { add: 1, to: 'a' },
} as const;
/** Members with lower ids have higher targets. */
const targetOf = (id: number): number => 1e15 - id * MIN_JUMP;

/**
 * Returns a stopped cluster whose state machine holds the total 7. If `plans(id)` is true, that
 * member next starts as it would after a restore: its recovered state says that the log index has
 * yet to jump.
 */
function restored(options: ClusterOptions = {}, plans = (_id: number) => true) {
  let from = 0;
  const cluster = new TestCluster({
    ...options,
    raft: { forwardProposals: true, leaseReads: false, ...options.raft },
    own: (id, { recovered }) =>
      from > 0 && plans(id)
        ? { recovered: { ...recovered, jump: { from, to: targetOf(id) } } }
        : {},
  });
  cluster.add(cluster.leader(), 'a', 7);
  cluster.settle();
  from = cluster.replica(1).appliedIndex;
  for (const { id } of cluster.members) {
    cluster.call(id, { type: 'Snapshot' });
    cluster.crash(id);
  }
  return { cluster, from };
}

function acknowledged(cluster: TestCluster) {
  for (let tries = 0; tries < 100; tries += 1) {
    const reply = cluster.call(cluster.leader(), ADD);
    if (reply.type === 'Ok') return reply;
    cluster.run(20);
  }
  throw new Error('no write is acknowledged');
}

function expectOneState(cluster: TestCluster): void {
  cluster.run(500);
  cluster.settle();
  expect(cluster.members.map(({ death }) => death).filter(Boolean)).toEqual([]);
  const states = cluster.members.map(({ replica }) => [replica!.appliedIndex, replica!.digest()]);
  expect(new Set(states.map((state) => JSON.stringify(state))).size).toBe(1);
}

test.each([1, 3, 5])('%i members jump once, without a snapshot transfer', (members) => {
  const { cluster } = restored({ members });
  const sent = new Set<string>();
  cluster.watch(({ type }) => sent.add(type));
  for (const { id } of cluster.members) cluster.start(id);
  cluster.run(20);
  const digest = cluster.replica(1).digest();
  cluster.run(2000);
  expect(cluster.replica(1).appliedIndex).toBeGreaterThan(MIN_JUMP);
  expect(cluster.replica(1).digest()).toEqual(digest);
  const first = acknowledged(cluster);
  const target = cluster.members.map(({ id }) => targetOf(id)).find((one) => one < first.index);
  expect(first).toEqual({ type: 'Ok', index: target + 2, value: 8 });
  expect(sent).not.toContain('InstallSnapshot');

  for (const { id } of cluster.members) cluster.crash(id);
  for (const { id } of cluster.members) cluster.start(id);
  expect(acknowledged(cluster)).toEqual({ type: 'Ok', index: target + 4, value: 9 });
  expectOneState(cluster);
});

test('a majority begins alone, and a member with a higher target follows it later', () => {
  const { cluster } = restored();
  cluster.start(2);
  cluster.start(3);
  expect(acknowledged(cluster).index).toBeGreaterThan(targetOf(3));
  cluster.start(1);
  expectOneState(cluster);
  expect(cluster.replica(1).appliedIndex).toBeLessThan(targetOf(1));
});

test('a snapshot that a full disk refuses is taken again', () => {
  const { cluster } = restored({ members: 1 });
  cluster.member(1).disk.failNext = { what: 'write', code: 'NO_SPACE' };
  cluster.start(1);
  expect(acknowledged(cluster).index).toBeGreaterThan(targetOf(1));
});

test('a cluster that a version without jumps has used does not jump later', () => {
  let isUpgraded = false;
  const { cluster, from } = restored({}, () => isUpgraded);
  for (const { id } of cluster.members) cluster.start(id);
  acknowledged(cluster);
  isUpgraded = true;
  for (const { id } of cluster.members) cluster.crash(id);
  for (const { id } of cluster.members) cluster.start(id);
  expect(acknowledged(cluster).index).toBeLessThan(from + 10);
});

test('a log that lacks the committed jump cannot win, although its term is higher', () => {
  const { cluster } = restored({ raft: { preVote: false, checkQuorum: false } });
  const lead = (id: number) => {
    while (cluster.replica(id).raft.role !== 'leader') {
      cluster.replica(id).campaign(cluster.clockOf(cluster.member(id)));
      cluster.run(5);
    }
  };
  const isVote = ({ type }) => type.startsWith('RequestVote');
  for (const { id } of cluster.members) cluster.start(id);

  // Member 1 proposes its jump, but the entry reaches no other member.
  cluster.passes = (message) => !message.entries?.some(({ kind }) => kind === 'command');
  lead(1);
  cluster.run(15);
  cluster.crash(1);
  // Member 3 leads the next term, but its no-op entry reaches no other member.
  cluster.passes = isVote;
  lead(3);
  cluster.run(5);
  cluster.crash(3);
  // Members 1 and 2 commit the jump in a third term, and carry it out.
  cluster.heal();
  cluster.start(1);
  lead(1);
  while (cluster.member(1).disk.base!.lastIncludedIndex < MIN_JUMP) cluster.run(0.25);
  cluster.crash(1);
  cluster.run(10);
  expect(cluster.replica(2).appliedIndex).toBe(targetOf(1));

  cluster.start(3);
  for (let round = 0; round < 10; round += 1) {
    cluster.replica(3).campaign(cluster.clockOf(cluster.member(3)));
    cluster.run(5);
    expect(cluster.replica(3).raft.role).not.toBe('leader');
  }
  cluster.start(1);
  expect(acknowledged(cluster).index).toBeGreaterThan(targetOf(1));
  expectOneState(cluster);
});

test('under random faults, every acknowledged write comes after the jump and stays', () => {
  for (let seed = 1; seed <= Number(process.env.JUMP_SEEDS ?? 40); seed += 1) {
    let state = Math.imul(seed, 0x9e3779b1) >>> 0;
    const draw = (): number => {
      state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
      return state / 2 ** 32;
    };
    const members = seed % 4 === 0 ? 5 : 3;
    const { cluster, from } = restored({ seed, members, raft: { preVote: seed % 2 === 0 } });
    const any = () => cluster.members[Math.floor(draw() * members)]!;
    const loss = draw() * 0.4;
    cluster.passes = () => draw() > loss;
    cluster.delay = () => 1 + 60 * draw() ** 4;
    cluster.diskDelay = 0.5 + 5 * draw();
    const asked: number[] = [];
    for (let step = 0; step < 250; step += 1) {
      const { id, replica } = any();
      const isJumping =
        replica !== null &&
        replica.raft.log.lastIndex > from &&
        replica.raft.commitIndex < MIN_JUMP;
      if (replica === null) cluster.start(id);
      else if (draw() < (isJumping ? 0.15 : 0.01)) cluster.crash(id);
      else asked.push(cluster.ask(id, ADD));
      cluster.run(20 * draw());
    }

    cluster.heal();
    cluster.delay = () => 1;
    for (const { id, replica } of cluster.members) if (replica === null) cluster.start(id);
    const last = acknowledged(cluster);
    expectOneState(cluster);
    const done = asked.map((id) => cluster.replies.get(id)).filter((reply) => reply?.type === 'Ok');
    const all = [...done, last].sort((one, other) => one.index - other.index);
    expect(all[0].index, `seed ${seed}`).toBeGreaterThan(targetOf(members));
    expect(all.at(-1).index - all[0].index, `seed ${seed}`).toBeLessThan(1000);
    const totals = all.map(({ value }) => value);
    expect(totals, `seed ${seed}`).toEqual([...new Set(totals)].sort((one, other) => one - other));
    expect(totals[0]).toBeGreaterThan(7);
  }
});
