/**
 * Proves: a cluster of bare cores elects, replicates, reads, changes members, transfers leadership
 * and catches up. The individual rules of the Raft paper have their own tests, whose titles carry
 * the rule's tag from PAPER.md.
 */
import { firstConfiguration, type MemberChange } from 'seedraft/core';
import { describe, expect, it } from 'vitest';
import { elect } from './elect.ts';
import { cluster } from './storm.ts';
import { member, type Node, World } from './world.ts';

function outcomeOf(world: World, id: number): unknown {
  return world.replies.find(({ reply }) => reply.id === id)?.reply.result;
}

/** Returns a member other than `node`. */
function other(world: World, node: Node): Node {
  return [...world.nodes.values()].find((candidate) => candidate !== node)!;
}

function allApplied(world: World, command: string): boolean {
  return [...world.nodes.values()].every((node) => node.applied.includes(command));
}

describe('a cluster without faults', () => {
  it.each([1, 2, 3, 5])('of %i elects a leader and commits', (size) => {
    const world = cluster(11 + size, size);
    const leader = elect(world);
    const id = world.propose(leader, 'x=1');
    expect(world.until(() => allApplied(world, 'x=1'))).toBe(true);
    expect(outcomeOf(world, id)).toMatchObject({ outcome: 'committed' });
  });

  it('keeps its leader while nothing fails', () => {
    const world = cluster(5, 5);
    const leader = elect(world);
    const term = leader.raft?.currentTerm;
    world.run(world.now + 10_000);
    expect(world.leader()?.raft?.currentTerm).toBe(term);
  });

  it('answers linearizable reads at leader and follower', () => {
    const world = cluster(6, 3);
    const leader = elect(world);
    const follower = other(world, leader);
    world.propose(leader, 'a');
    world.until(() => leader.applied.includes('a'));
    const ids = [leader, follower].map((node) => world.read(node, 'readIndex'));
    expect(world.until(() => world.open.size === 0)).toBe(true);
    const index = leader.raft?.commitIndex;
    for (const id of ids) expect(outcomeOf(world, id)).toEqual({ outcome: 'ready', index });
  });

  it('obeys a window that is narrowed while it runs', () => {
    const world = cluster(18, 3);
    const leader = elect(world);
    world.run(world.now + 100);
    const limits = { maxAppendEntries: 1, maxInflightMessages: 2 };
    world.step(leader, { type: 'Resize', at: world.now, limits });
    for (let i = 0; i < 10; i += 1) world.propose(leader, `c${i}`);
    const inflight = leader.raft?.status().followers.map((follower) => follower.inflightMessages);
    expect(inflight).toEqual([2, 2]);
    expect(world.until(() => allApplied(world, 'c9'))).toBe(true);
  });

  it('transfers leadership', () => {
    const world = cluster(7, 3);
    const leader = elect(world);
    const id = world.nextId(leader);
    const target = leader.id === 1 ? 2 : 1;
    world.step(leader, { type: 'TransferLeadership', at: world.now, id, target });
    expect(world.until(() => world.leader()?.id === target)).toBe(true);
    expect(outcomeOf(world, id)).toEqual({ outcome: 'transferred', to: target });
  });
});

describe('a failing leader', () => {
  it('with a stuck disk transfers leadership, and gives its client no wrong answer', () => {
    const world = cluster(12, 3);
    const leader = elect(world);
    leader.diskDelay = 60_000;
    const id = world.propose(leader, 'x');
    expect(world.until(() => world.leader() !== leader, 3000)).toBe(true);
    expect(world.until(() => world.leader() !== null, 3000)).toBe(true);
    const successor = world.leader()!;
    world.propose(successor, 'y');
    expect(world.until(() => successor.applied.includes('y'), 3000)).toBe(true);
    // The other members, a majority, had the entry: either answer is correct, but one must come.
    expect(outcomeOf(world, id)).toMatchObject({
      outcome: expect.stringMatching(/unknown|committed/),
    });
  });

  it('with a full disk refuses writes, still reads, and offers leadership', () => {
    const world = cluster(13, 3);
    const leader = elect(world);
    leader.diskDelay = 60_000;
    world.propose(leader, 'x');
    world.step(leader, { type: 'PersistFailed', at: world.now, seq: 99, code: 'NO_SPACE' });
    expect(outcomeOf(world, world.propose(leader, 'y'))).toMatchObject({ code: 'NO_SPACE' });
    const read = world.read(leader, 'readIndex');
    expect(world.until(() => outcomeOf(world, read) !== undefined, 50)).toBe(true);
    expect(outcomeOf(world, read)).toMatchObject({ outcome: 'ready' });
    expect(world.until(() => world.leader() !== leader, 3000)).toBe(true);
  });

  it('whose write failed stops sending, and still answers every pending request', () => {
    const world = cluster(14, 3);
    const leader = elect(world);
    const id = world.propose(leader, 'x');
    world.step(leader, { type: 'PersistFailed', at: world.now, seq: 99, code: 'EIO' });
    expect(outcomeOf(world, id)).toMatchObject({ outcome: 'unknown' });
    expect(outcomeOf(world, world.propose(leader, 'y'))).toMatchObject({ code: 'STOPPED' });
    expect(leader.raft?.deadline).toBe(Infinity);
  });

  it('that gets no responses steps down within a bounded time', () => {
    const world = cluster(15, 5);
    const leader = elect(world);
    for (const id of world.nodes.keys()) world.cut.add(`${id}>${leader.id}`);
    world.run(world.now + world.config.electionTimeoutMax + 2 * world.config.heartbeatInterval);
    expect(leader.raft?.role).not.toBe('leader');
  });
});

describe('a follower', () => {
  it('forwards a proposal once', () => {
    const world = cluster(16, 3, { forwardProposals: true });
    const leader = elect(world);
    world.knobs = { ...world.knobs, duplicate: 1 };
    const id = world.propose(other(world, leader), 'forwarded');
    expect(world.until(() => allApplied(world, 'forwarded'))).toBe(true);
    expect(outcomeOf(world, id)).toMatchObject({ outcome: 'committed' });
    expect(leader.applied.filter((command) => command === 'forwarded')).toHaveLength(1);
  });

  it('with a higher priority becomes leader, and delays nobody for long when it is dead', () => {
    const world = new World(17);
    const members = [member(1), member(2), member(3, 'voter', 5)];
    for (const { id } of members) world.add(id, firstConfiguration(members));
    expect(world.until(() => world.leader()?.id === 3)).toBe(true);
    world.run(world.now + 1000);
    world.crash(world.node(3));
    expect(world.until(() => world.leader() !== null, 2000)).toBe(true);
  });
});

describe('membership', () => {
  it('autoPromote leaves a demoted voter a learner, whoever leads, until it is promoted', () => {
    const world = cluster(8, 4, { autoPromote: true });
    const first = elect(world);
    const { id } = other(world, first);
    const change = (changes) => {
      const leader = world.leader()!;
      const order = world.nextId(leader);
      const { now: at } = world;
      world.step(leader, { type: 'ChangeMembership', at, id: order, changes, mode: 'single' });
      expect(world.until(() => outcomeOf(world, order) !== undefined)).toBe(true);
      expect(outcomeOf(world, order)).toMatchObject({ outcome: 'committed' });
    };
    const role = () => {
      world.run(world.now + 3000);
      return world.leader()!.raft!.configuration.members.find((one) => one.id === id)!.role;
    };
    change([{ type: 'demote', id, lasting: true }]);
    expect(role()).toBe('learner');
    change([{ type: 'update', member: { ...member(id, 'learner'), name: 'renamed' } }]);
    world.crash(first);
    expect(role()).toBe('learner');
    expect(world.leader()).not.toBe(first);
    change([{ type: 'promote', id }]);
    expect(role()).toBe('voter');
  });

  it('adds a learner by snapshot, promotes it, and removes the leader', () => {
    const world = cluster(8, 3, { autoPromote: true, snapshotChunkBytes: 16 });
    world.knobs = { ...world.knobs, snapshotEvery: 5 };
    const leader = elect(world);
    for (let i = 0; i < 20; i += 1) {
      world.propose(leader, `v${i}`);
      world.run(world.now + 20);
    }

    world.add(4);
    const added = world.nextId(leader);
    world.step(leader, {
      type: 'ChangeMembership',
      at: world.now,
      id: added,
      changes: [{ type: 'add', member: member(4, 'learner') }],
      mode: 'single',
    });
    const isPromoted = (): boolean => {
      const raft = leader.raft!;
      const isVoter = raft.configuration.members.some((m) => m.id === 4 && m.role === 'voter');
      return isVoter && raft.commitIndex >= raft.configurationIndex;
    };
    expect(world.until(isPromoted)).toBe(true);
    expect(outcomeOf(world, added)).toMatchObject({ outcome: 'committed' });

    const removed = world.nextId(leader);
    world.step(leader, {
      type: 'ChangeMembership',
      at: world.now,
      id: removed,
      changes: [{ type: 'remove', id: leader.id }],
      mode: 'single',
    });
    expect(world.until(() => world.leader() !== null && world.leader() !== leader)).toBe(true);
    expect(outcomeOf(world, removed)).toMatchObject({ outcome: 'committed' });

    const next = world.leader()!;
    world.propose(next, 'after');
    expect(world.until(() => world.node(4).applied.includes('after'))).toBe(true);
  });

  it('never reuses an id, even if the removal was compacted into a snapshot', () => {
    const world = cluster(11, 3);
    world.knobs = { ...world.knobs, snapshotEvery: 2 };
    const leader = elect(world);
    const change = (one: MemberChange) => {
      const id = world.nextId(leader);
      const changes = [one];
      world.step(leader, { type: 'ChangeMembership', at: world.now, id, changes, mode: 'single' });
      expect(world.until(() => outcomeOf(world, id) !== undefined)).toBe(true);
      return outcomeOf(world, id);
    };
    const learner = member(7, 'learner');
    expect(change({ type: 'add', member: learner })).toMatchObject({ outcome: 'committed' });
    expect(change({ type: 'remove', id: 7 })).toMatchObject({ outcome: 'committed' });
    for (let i = 0; i < 10; i += 1) world.propose(leader, `v${i}`);
    world.run(world.now + 200);
    const again = { outcome: 'rejected', code: 'INVALID_CHANGE' };
    expect(change({ type: 'add', member: learner })).toMatchObject(again);
    expect(change({ type: 'add', member: member(4, 'learner') })).toMatchObject(again);
    const next = change({ type: 'add', member: member(8, 'learner') });
    expect(next).toMatchObject({ outcome: 'committed' });
    expect(leader.raft?.configuration.highestId).toBe(8);
  });

  it('enters and leaves a joint configuration, even when its leader crashes in between', () => {
    const world = cluster(9, 3);
    const leader = elect(world);
    for (const id of [4, 5]) world.add(id);

    world.step(leader, {
      type: 'ChangeMembership',
      at: world.now,
      id: world.nextId(leader),
      changes: [
        { type: 'add', member: member(4) },
        { type: 'add', member: member(5) },
        { type: 'remove', id: leader.id },
      ],
      mode: 'joint',
    });

    world.run(world.now + 3);
    world.crash(leader);
    const isLeft = (): boolean => {
      const now = world.leader()?.raft?.configuration;
      return now?.outgoing === null && now.members.map((m) => m.id).includes(5);
    };
    expect(world.until(isLeft)).toBe(true);

    world.start(leader);
    world.run(world.now + 2000);
    // It was removed while it was down and never learns of it. Its vote requests are ignored.
    expect(leader.raft?.role).toMatch(/follower|pre-candidate/);
  });

  it('{1,2} -> {2} recovers when leader 1 crashes before 2 receives the change', () => {
    const world = cluster(10, 2);
    const leader = elect(world);
    const other = world.node(3 - leader.id);
    world.isolate(leader.id);
    world.step(leader, {
      type: 'ChangeMembership',
      at: world.now,
      id: world.nextId(leader),
      changes: [{ type: 'remove', id: leader.id }],
      mode: 'single',
    });
    world.run(world.now + 20);
    world.crash(leader);
    world.heal();
    world.run(world.now + 1000);
    world.start(leader);
    expect(world.until(() => world.leader() === other)).toBe(true);
    expect(world.until(() => other.raft?.configuration.members.length === 1)).toBe(true);
  });
});

describe('a storm', () => {
  it.each([
    ['was cut', true],
    ['was set back, which only its leader can tell,', false],
  ])('a member whose log %s neither votes nor acknowledges until it is repaired', (_, isKnown) => {
    // A window far smaller than what is missing: it must open although nothing is acknowledged.
    const world = cluster(23, 3, { maxInflightMessages: 2, maxAppendEntries: 1 });
    const leader = elect(world);
    for (let i = 0; i < 10; i += 1) world.propose(leader, `c${i}`);
    world.until(() => allApplied(world, 'c9'));

    const damaged = other(world, leader);
    world.crash(damaged);
    const lost = damaged.disk.entries.splice(3).length;
    if (!isKnown) damaged.disk.hardState = { ...damaged.disk.hardState, votedFor: 0 };
    world.start(damaged, isKnown ? lost + 3 : 0);

    const repairs = [];
    world.onStep = (node, _message, effects) => {
      if (node !== damaged) return;
      if (effects.persist?.repairUntil !== undefined) repairs.push(effects.persist);
      if (damaged.raft!.log.lastIndex >= lost + 3) return;
      for (const rpc of effects.messages) {
        if (rpc.type === 'RequestVoteReply') expect(rpc.voteGranted).toBe(false);
        if (rpc.type === 'AppendEntriesReply') expect(rpc.matchIndex).toBe(0);
        expect(rpc.type).not.toMatch(/^(RequestVote|PreVote)$/);
      }
    };
    world.run(world.now + 1000);
    // Its vote in this term is lost too, so it must not vote again.
    const votedFor = leader.id;
    expect(repairs).toMatchObject(
      isKnown
        ? [{ repairUntil: 0 }]
        : [{ repairUntil: lost + 3, hardState: { votedFor } }, { repairUntil: 0 }],
    );

    world.crash([...world.nodes.values()].find((n) => n !== damaged && n !== leader)!);
    const id = world.propose(leader, 'needs the repaired one');
    expect(world.until(() => outcomeOf(world, id) !== undefined)).toBe(true);
    expect(outcomeOf(world, id)).toMatchObject({ outcome: 'committed' });
  });
});
