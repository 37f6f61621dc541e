/**
 * Proves that snapshots are taken by policy from a frozen state, one chunk per turn, and are sent,
 * received, verified and loaded, also when disks fail.
 */
import type { RaftConfig } from 'seedraft/core';
import { describe, expect, test } from 'vitest';
import { MemberStopped } from '../../packages/replica/src/index.ts';
import { arm } from '../tools/armed-faults.ts';
import { CONFIG, NEVER, TestCluster } from './cluster.ts';
import type { FakeDisk } from './fake-disk.ts';
import type { Ledger } from './ledger.ts';

const SNAPSHOT = { type: 'Snapshot' } as const;

/** Enough keys that a snapshot takes several chunks of 64 bytes. */
function fill(cluster: TestCluster, count = 20): void {
  for (let i = 0; i < count; i += 1) cluster.add(cluster.leader(), `key number ${i}`, i);
}

/** A cluster of which one member missed entries that are no longer in any log. */
function withFollowerBehind(raft: Partial<RaftConfig> = {}) {
  const cluster = new TestCluster({ raft });
  const behind = cluster.follower();
  cluster.crash(behind);
  fill(cluster);
  // The core keeps the entries that a recently heard follower lacks.
  cluster.run(1000);
  cluster.call(cluster.leader(), SNAPSHOT);
  cluster.run(50);
  return { cluster, behind };
}

describe('taking a snapshot', () => {
  test('happens after the configured number of entries, and compacts all but the retained log', () => {
    const cluster = new TestCluster({
      members: 1,
      snapshot: { everyEntries: 10, everyBytes: 1e9, keep: 3 },
    });
    fill(cluster, 25);
    cluster.run(200);
    const { disk } = cluster.member(1);
    expect(disk.base!.lastIncludedIndex).toBeGreaterThanOrEqual(10);
    expect(disk.entries[0]!.index).toBe(disk.base!.lastIncludedIndex - 3 + 1);
    expect(cluster.replica(1).raft.log.firstIndex).toBe(disk.entries[0]!.index);
    expect(disk.snapshotIds).toEqual([disk.base!.id]);
  });

  test('retains no more of the log than the byte limit', () => {
    const bytesKept = (keepBytes: number): number => {
      const snapshot = { everyEntries: 20, everyBytes: 1e9, keep: 10, keepBytes };
      const cluster = new TestCluster({ members: 1, snapshot });
      fill(cluster, 19);
      cluster.call(1, SNAPSHOT);
      cluster.run(50);
      const { disk } = cluster.member(1);
      const kept = disk.entries.filter(({ index }) => index <= disk.base!.lastIncludedIndex);
      expect(cluster.replica(1).raft.log.firstIndex).toBe(
        disk.base!.lastIncludedIndex - kept.length + 1,
      );
      expect(kept.length).toBeLessThanOrEqual(10);
      return kept.reduce((sum, { data }) => sum + data.length, 0);
    };
    expect(bytesKept(0)).toBe(0);
    expect(bytesKept(100)).toBeLessThanOrEqual(100);
    expect(bytesKept(100)).toBeGreaterThan(50);
    expect(bytesKept(1e9)).toBeGreaterThan(200);
  });

  test('happens after the configured number of bytes', () => {
    const snapshot = { everyEntries: 1e9, everyBytes: 300, keep: 0 };
    const cluster = new TestCluster({ members: 1, snapshot });
    fill(cluster, 25);
    cluster.run(200);
    expect(cluster.member(1).disk.base).not.toBeNull();
  });

  test('a larger state waits for as many bytes of log as it has, up to a limit', () => {
    const takenAfter = (mostBytes: number): number => {
      const snapshot = { everyEntries: 1e9, everyBytes: 100, mostBytes, keep: 0 };
      const cluster = new TestCluster({ members: 1, snapshot });
      fill(cluster, 40);
      cluster.run(200);
      return cluster.member(1).disk.log.filter((line) => line.startsWith('seal')).length;
    };
    expect(takenAfter(100)).toBeGreaterThan(takenAfter(400));
    expect(takenAfter(400)).toBeGreaterThan(0);
  });

  test('follows the policy even with little memory for the log, since applied entries are evicted', () => {
    const snapshot = { everyEntries: 1e9, everyBytes: 1e9, keep: 2, storedBytes: 1e6 };
    const cluster = new TestCluster({ members: 1, snapshot, raft: { maxLogBytes: 4000 } });
    fill(cluster, 5);
    cluster.call(1, SNAPSHOT);
    for (let i = 0; i < 200; i += 1) {
      expect(cluster.add(1, `key number ${i % 20}`, 1)).toMatchObject({ type: 'Ok' });
    }
    const { disk } = cluster.member(1);
    const { log } = cluster.replica(1).raft;
    expect(disk.log.filter((line) => line.startsWith('seal'))).toHaveLength(1);
    expect(log.lastIndex - log.firstIndex).toBeLessThan(20);
    cluster.crash(1);
    cluster.start(1);
    cluster.leader();
    cluster.settle();
    expect(cluster.add(1, 'one more', 1)).toMatchObject({ type: 'Ok' });
    expect(cluster.ledger(1).totals.get('key number 3')).toBe(13);
  });

  test('writes one chunk per turn, within the configured size, each after the previous one is stored', () => {
    const cluster = new TestCluster({ members: 1 });
    fill(cluster);
    const { disk } = cluster.member(1);
    disk.log.length = 0;
    cluster.ask(1, SNAPSHOT);
    expect(disk.log).toEqual(['write 0+64']);
    cluster.run(100);
    const writes = disk.log.filter((line) => line.startsWith('write'));
    expect(writes.length).toBeGreaterThan(5);
    for (const [i, line] of writes.slice(0, -1).entries()) expect(line).toBe(`write ${i * 64}+64`);
    expect(disk.log.filter((line) => line.startsWith('seal'))).toHaveLength(1);
  });

  test('shows the state at its index while applies go on, also of a machine that freezes late', () => {
    const cluster = new TestCluster({ members: 1 });
    fill(cluster);
    const before = new Map(cluster.ledger(1).totals);
    const asked = cluster.ask(1, SNAPSHOT);
    const at = cluster.replica(1).appliedIndex;
    for (let i = 0; i < 3; i += 1) cluster.add(1, 'key number 3', 100);
    cluster.run(100);
    expect(cluster.replies.get(asked)).toMatchObject({ type: 'Ok', index: at });
    // Without the tail, a restart shows what the snapshot holds.
    const { disk } = cluster.member(1);
    cluster.crash(1);
    (disk.entries as unknown[]).length = 0;
    cluster.start(1);
    cluster.run(50);
    expect((cluster.member(1).machine as Ledger).totals).toEqual(before);
  });

  test('happens once for two requests, and returns the last snapshot if nothing changed', () => {
    const cluster = new TestCluster({ members: 1 });
    fill(cluster);
    const first = cluster.ask(1, SNAPSHOT);
    const second = cluster.ask(1, SNAPSHOT);
    cluster.run(100);
    expect(cluster.replies.get(first)).toMatchObject({ type: 'Ok' });
    expect(cluster.replies.get(second)).toEqual(cluster.replies.get(first));
    expect(cluster.call(1, SNAPSHOT)).toEqual(cluster.replies.get(first));
  });

  test('carries the configuration at its index, and not a later one that is in the log', () => {
    const cluster = new TestCluster({ unbound: true });
    cluster.leader();
    cluster.run(1000);
    cluster.settle();
    const leader = cluster.leader();
    const { raft } = cluster.replica(leader);
    const applied = raft.configuration;
    expect(raft.configurationIndex).toBeGreaterThan(0);
    const at = raft.configurationIndex;
    cluster.passes = (message) => message.from !== leader;
    const member = {
      ...applied.members[0]!,
      id: 9,
      incarnation: '9'.repeat(32),
      role: 'learner' as const,
    };
    const changes = [{ type: 'add' as const, member }];
    cluster.ask(leader, { type: 'ChangeMembership', changes, mode: 'single' });
    expect(raft.configuration.members).toHaveLength(4);
    expect(cluster.call(leader, SNAPSHOT)).toMatchObject({ type: 'Ok' });
    expect(cluster.member(leader).disk.base).toMatchObject({
      configuration: applied,
      configurationIndex: at,
    });
  });

  test.each(['write', 'seal'] as const)(
    'is abandoned and reported when a %s fails, and the next one succeeds',
    (what) => {
      const cluster = new TestCluster({ members: 1 });
      fill(cluster);
      cluster.member(1).disk.failNext = { what, code: 'NO_SPACE' };
      expect(cluster.call(1, SNAPSHOT)).toMatchObject({ type: 'Refused', code: 'NO_SPACE' });
      expect(cluster.call(1, SNAPSHOT)).toMatchObject({ type: 'Ok' });
      expect(cluster.member(1).disk.snapshotIds).toHaveLength(1);
    },
  );
});

describe('starting from a snapshot', () => {
  test('restores sessions, machine and time, and duplicates still get their results', () => {
    const cluster = new TestCluster({ members: 1 });
    const session = cluster.openSession();
    const command = (sequence: number) =>
      ({
        type: 'Command',
        sessionId: session,
        sequence,
        firstIncomplete: 1,
        command: { add: 5, to: 'x' },
      }) as const;
    const first = cluster.call(1, command(1));
    expect(cluster.call(1, SNAPSHOT)).toMatchObject({ type: 'Ok' });
    const second = cluster.call(1, command(2));
    cluster.settle();
    const digest = cluster.replica(1).digest();
    const time = cluster.replica(1).clusterTime;
    cluster.crash(1);
    cluster.start(1);
    cluster.leader();
    cluster.settle();
    expect(cluster.replica(1).digest()).toEqual(digest);
    expect(cluster.replica(1).clusterTime).toBe(time);
    expect(cluster.call(1, command(1))).toMatchObject({
      value: first.type === 'Ok' && first.value,
    });
    expect(cluster.call(1, command(2))).toMatchObject({
      value: second.type === 'Ok' && second.value,
    });
    expect(cluster.ledger(1).totals.get('x')).toBe(10);
  });

  test('refuses stale reads and holds commands until the snapshot is loaded', () => {
    const cluster = new TestCluster({ members: 1 });
    fill(cluster);
    cluster.call(1, SNAPSHOT);
    cluster.crash(1);
    cluster.start(1);
    const stale = cluster.ask(1, { type: 'Query', mode: 'stale', query: 'key number 7' });
    expect(cluster.replies.get(stale)).toMatchObject({ type: 'Refused', code: 'NOT_READY' });
    expect(cluster.ledger(1).totals.size).toBe(0);
    cluster.leader();
    expect(cluster.add(1, 'key number 7', 1)).toMatchObject({ type: 'Ok', value: 8 });
  });

  test('applies entries committed during the load on top of the snapshot', () => {
    const cluster = new TestCluster({ snapshot: { ...NEVER, keep: 5 } });
    const follower = cluster.follower();
    fill(cluster);
    cluster.settle();
    cluster.call(follower, SNAPSHOT);
    cluster.add(cluster.leader(), 'tail', 1);
    cluster.settle();
    const { base, entries } = cluster.member(follower).disk;
    expect(entries.at(-1)!.index).toBeGreaterThan(base!.lastIncludedIndex);
    cluster.crash(follower);
    cluster.diskDelay = 15;
    cluster.start(follower);
    cluster.run(40);
    expect(cluster.replica(follower).raft.commitIndex).toBe(entries.at(-1)!.index);
    expect(cluster.replica(follower).appliedIndex).toBe(0);
    cluster.settle();
    expect(cluster.replica(follower).digest()).toEqual(cluster.replica(cluster.leader()).digest());
    expect(cluster.member(follower).death).toBeNull();
  });

  test('an unreadable or mismatched base snapshot stops the member with a message', () => {
    for (const spoil of ['fail', 'rot'] as const) {
      const cluster = new TestCluster({ members: 1 });
      fill(cluster);
      cluster.call(1, SNAPSHOT);
      cluster.crash(1);
      const { disk } = cluster.member(1);
      if (spoil === 'fail') disk.failNext = { what: 'read', code: 'EIO' };
      else disk.damage(disk.base!.id);
      cluster.start(1);
      cluster.run(50);
      const { death } = cluster.member(1);
      expect(death).toBeInstanceOf(MemberStopped);
      expect((death as MemberStopped).code).toBe('SNAPSHOT_UNREADABLE');
    }
  });
});

describe('between members', () => {
  /**
   * A follower returns while clients write, and the leader takes one snapshot after another.
   * Returns the ids of those that the follower was sent.
   */
  function catchUpUnderLoad(storedBytes: number, before: (leader: FakeDisk) => void = () => {}) {
    const snapshot = { everyEntries: 10, everyBytes: 1e9, keep: 0, storedBytes };
    const cluster = new TestCluster({ snapshot, raft: { maxAppendEntries: 16 } });
    const behind = cluster.follower();
    cluster.crash(behind);
    // The core keeps the entries that a recently heard follower lacks.
    cluster.run(1000);
    fill(cluster, 40);
    const leader = cluster.leader();
    before(cluster.member(leader).disk);
    const sent = new Set<string>();
    cluster.watch((message) => {
      if (message.type === 'InstallSnapshot') sent.add(message.snapshot.id);
    });
    cluster.start(behind);
    let rounds = 0;
    const lag = () => cluster.replica(leader).appliedIndex - cluster.replica(behind).appliedIndex;
    while (rounds < 300 && (rounds < 20 || lag() > 8)) {
      rounds += 1;
      cluster.add(leader, `key number ${rounds % 40}`, 1);
    }
    return { cluster, behind, leader, sent: [...sent], isLevel: rounds < 300 };
  }

  test('a follower far behind catches up while clients write: after one snapshot it gets the log from the disk', () => {
    const { cluster, behind, leader, sent, isLevel } = catchUpUnderLoad(1e6);
    expect([sent.length, isLevel]).toEqual([1, true]);
    expect(cluster.member(leader).disk.log.join()).toContain('entries');
    cluster.settle();
    expect(cluster.replica(behind).digest()).toEqual(cluster.replica(leader).digest());
  });

  test('a follower gets another snapshot if more was written than the disk may retain', () => {
    const { cluster, behind, leader, sent } = catchUpUnderLoad(50);
    expect(sent.length).toBeGreaterThan(1);
    cluster.settle();
    expect(cluster.replica(behind).digest()).toEqual(cluster.replica(leader).digest());
  });

  test('a follower catches up although one read of the log fails', () => {
    const { cluster, behind, leader, isLevel } = catchUpUnderLoad(1e6, (disk) => {
      disk.failNext = { what: 'entries', code: 'EIO' };
    });
    expect([isLevel, cluster.member(leader).disk.failNext]).toEqual([true, null]);
    cluster.settle();
    expect(cluster.replica(behind).digest()).toEqual(cluster.replica(leader).digest());
  });

  test('a follower catches up by snapshots if every read of the log fails', () => {
    const { cluster, behind, leader } = catchUpUnderLoad(1e6, (disk) => {
      const readEntries = disk.readEntries.bind(disk);
      const strike = arm('failing reads of the log');
      disk.readEntries = (from) => {
        strike();
        disk.failNext = { what: 'entries', code: 'EIO' };
        readEntries(from);
      };
    });
    cluster.run(2000);
    expect(cluster.replica(behind).digest()).toEqual(cluster.replica(leader).digest());
  });

  test('entries that wait until a follower has read its snapshot leave its memory, and are read back in order', () => {
    const cluster = new TestCluster({
      snapshot: { ...NEVER, storedBytes: 1e6 },
      raft: { maxLogBytes: 8000, snapshotChunkBytes: 8 },
    });
    const behind = cluster.follower();
    cluster.crash(behind);
    fill(cluster, 200);
    cluster.run(1000);
    const leader = cluster.leader();
    cluster.call(leader, SNAPSHOT);
    cluster.start(behind);
    const { raft } = cluster.replica(behind);
    let waited = 0;
    let inMemory = 0;
    for (let i = 0; i < 400; i += 1) {
      cluster.add(leader, `key number ${i % 200}`, 1);
      waited = Math.max(waited, raft.commitIndex - cluster.replica(behind).appliedIndex);
      inMemory = Math.max(inMemory, raft.status().logBytes);
    }
    expect(waited).toBeGreaterThan(100);
    expect(inMemory).toBeLessThan(8000);
    cluster.settle();
    expect(cluster.member(behind).disk.log.join()).toContain('entries');
    expect(cluster.replica(behind).digest()).toEqual(cluster.replica(leader).digest());
  });

  test('a follower that fell behind gets it in chunks and then equals the others', () => {
    const { cluster, behind } = withFollowerBehind();
    cluster.start(behind);
    let chunks = 0;
    cluster.watch((message) => {
      if (message.type === 'InstallSnapshot') {
        chunks += 1;
        expect(message.data!.length).toBe(message.length);
      }
    });
    cluster.settle();
    expect(chunks).toBeGreaterThan(5);
    const leader = cluster.replica(cluster.leader());
    expect(cluster.replica(behind).digest()).toEqual(leader.digest());
    expect(cluster.ledger(behind).executed).toEqual([]);
    expect(cluster.member(behind).disk.base!.id).toBe(leader.raft.snapshot!.id);
    // And it starts from it.
    cluster.crash(behind);
    cluster.start(behind);
    cluster.settle();
    expect(cluster.replica(behind).digest()).toEqual(leader.digest());
  });

  test('a chunk damaged in transit is never installed', () => {
    const { cluster, behind } = withFollowerBehind();
    cluster.start(behind);
    let damaged = 0;
    cluster.watch((message) => {
      if (message.type === 'InstallSnapshot' && message.offset === 64 && damaged === 0) {
        damaged += 1;
        message.data![5]! ^= 4;
      }
    });
    cluster.settle();
    expect(damaged).toBe(1);
    expect(cluster.replica(behind).digest()).toEqual(cluster.replica(cluster.leader()).digest());
  });

  test('a follower whose disk breaks under a chunk stops, and catches up after its restart', () => {
    const { cluster, behind } = withFollowerBehind();
    cluster.member(behind).disk.failNext = { what: 'write', code: 'EIO' };
    cluster.start(behind);
    cluster.run(1000);
    const { death } = cluster.member(behind);
    expect(death).toBeInstanceOf(MemberStopped);
    expect((death as MemberStopped).code).toBe('EIO');
    cluster.crash(behind);
    cluster.start(behind);
    cluster.settle();
    const leader = cluster.replica(cluster.leader());
    expect(cluster.replica(behind).digest()).toEqual(leader.digest());
  });

  test('a follower without space for a chunk keeps running, and installs the snapshot once there is space', () => {
    const { cluster, behind } = withFollowerBehind();
    const { disk } = cluster.member(behind);
    disk.failNext = { what: 'write', code: 'NO_SPACE' };
    cluster.start(behind);
    cluster.settle();
    // The refused chunk was written again.
    expect(disk.log.filter((line) => line.startsWith('write 0+')).length).toBeGreaterThan(1);
    expect(cluster.member(behind).death).toBeNull();
    const leader = cluster.replica(cluster.leader());
    expect(cluster.replica(behind).digest()).toEqual(leader.digest());
  });

  test('a leader that cannot read its snapshot takes a new one and continues', () => {
    const { cluster, behind } = withFollowerBehind();
    const leader = cluster.member(cluster.leader());
    const lost = leader.disk.base!.id;
    leader.disk.failNext = { what: 'read', code: 'EIO' };
    cluster.start(behind);
    cluster.settle();
    expect(leader.disk.base!.id).not.toBe(lost);
    expect(leader.death).toBeNull();
    expect(cluster.replica(behind).digest()).toEqual(leader.replica!.digest());
  });

  test('a new snapshot does not remove the one that a follower is receiving', () => {
    const { cluster, behind } = withFollowerBehind({ maxInflightMessages: 1 });
    const leader = cluster.leader();
    const { id, size } = cluster.member(leader).disk.base!;
    cluster.start(behind);
    let sent = 0;
    let restarted = false;
    let left = 3;
    cluster.watch((message) => {
      if (message.type !== 'InstallSnapshot') return;
      if (message.snapshot.id === id) sent = Math.max(sent, message.offset + message.length);
      else restarted ||= sent < size;
      if (left-- > 0) {
        cluster.ask(leader, {
          type: 'Batch',
          sessionId: 0,
          sequence: 0,
          firstIncomplete: 0,
          commands: [],
        });
        cluster.later(2, () => cluster.ask(leader, SNAPSHOT));
      }
    });
    cluster.settle();
    expect(sent).toBe(size);
    expect(restarted).toBe(false);
    expect(cluster.member(leader).disk.base!.id).not.toBe(id);
    // Once nobody has asked for it in a while, the next one takes its place.
    cluster.run(5000);
    cluster.add(leader, 'x', 1);
    cluster.call(leader, SNAPSHOT);
    cluster.run(50);
    expect(cluster.member(leader).disk.snapshotIds).not.toContain(id);
  });

  test('a request at a follower ends as unknown if a snapshot replaces its entry', () => {
    const cluster = new TestCluster({ raft: { forwardProposals: true }, snapshot: NEVER });
    const leader = cluster.leader();
    const follower = cluster.follower();
    // It hears its leader, but gets no entries, and the leader does not hear that it lacks them.
    let deaf = true;
    cluster.passes = (message) => {
      if (!deaf) return true;
      if (message.to === follower && message.type === 'AppendEntries') return !message.entries[0];
      return message.from !== follower || message.type !== 'AppendEntriesReply';
    };
    const asked = cluster.ask(follower, {
      type: 'Command',
      sessionId: 0,
      sequence: 0,
      firstIncomplete: 0,
      command: { add: 1, to: 'x' },
    });
    // The follower learns that the entry is committed, but does not receive it before the leader
    // compacts it away. Keep the wait short, or the follower would end the request because it lags.
    cluster.run(CONFIG.electionTimeoutMax * 1.2);
    cluster.call(leader, SNAPSHOT);
    expect(cluster.replies.has(asked)).toBe(false);
    deaf = false;
    cluster.settle();
    expect(cluster.replies.get(asked)).toMatchObject({ type: 'Unknown' });
    expect(cluster.ledger(follower).executed).toEqual([]);
    expect(cluster.surplus).toEqual([]);
    expect(cluster.ledger(leader).totals.get('x')).toBe(1);
  });
});
