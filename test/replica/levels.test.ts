/**
 * Proves that a leader raises the feature level to the floor before it takes a command, with a
 * majority alone. Beyond the floor, the level rises only when every member is present and supports
 * it, and never falls. A member that does not support it stops before applying the entry or snapshot
 * that needs it. At level 1, all bytes match those of the first release.
 */
import { crc32c } from 'seedraft/codec';
import { describe, expect, test } from 'vitest';
import { encodeRequest } from '../../packages/replica/src/contract/envelope.ts';
import { FLOOR_LEVEL, HIGHEST_LEVEL } from '../../packages/replica/src/index.ts';
import { ClusterTime } from '../../packages/replica/src/sessions/cluster-time.ts';
import { ReplicatedState } from '../../packages/replica/src/state/state.ts';
import { CONFIG, NEVER, TestCluster } from './cluster.ts';

/** The level of a future version. */
const NEXT = HIGHEST_LEVEL + 1;
const RAISE = { type: 'RaiseLevel' } as const;
const levels = (cluster: TestCluster) => cluster.members.map(({ replica }) => replica?.level);

describe('the floor', () => {
  const ADD = {
    type: 'Command',
    sessionId: 0,
    sequence: 0,
    firstIncomplete: 0,
    command: { add: 1, to: 'a' },
  } as const;
  const RAFT = { ...CONFIG, forwardProposals: true };

  /** A new cluster whose leader is known, but whose followers have not confirmed any entry. */
  function uncommitted() {
    const cluster = new TestCluster({ raft: RAFT });
    cluster.passes = (message) => message.type !== 'AppendEntries' || message.entries.length === 0;
    const knowsLeader = ({ replica }) => replica.raft.leader !== 0;
    while (!cluster.members.every(knowsLeader)) cluster.run(1);
    const { leader } = cluster.replica(1).raft;
    return { cluster, leader, follower: (leader % 3) + 1 };
  }

  test('commands of the leader and of a follower wait until the raise is applied', () => {
    const { cluster, leader, follower } = uncommitted();
    const asked = [leader, follower].map((id) => cluster.ask(id, ADD));
    cluster.run(20);
    expect(cluster.replica(leader).raft.log.lastIndex).toBe(1);
    cluster.heal();
    cluster.run(200);
    // The log begins with the no-op and the raise.
    expect(asked.map((id) => cluster.replies.get(id))).toMatchObject([
      { type: 'Ok', index: 3 },
      { type: 'Ok', index: 4 },
    ]);
    expect(levels(cluster)).toEqual([FLOOR_LEVEL, FLOOR_LEVEL, FLOOR_LEVEL]);
  });

  test('a leader that cannot commit the raise refuses them in the end', () => {
    const { cluster, leader } = uncommitted();
    expect(cluster.call(leader, ADD)).toMatchObject({ type: 'Refused', code: 'NOT_READY' });
    expect(cluster.replica(leader).raft.log.lastIndex).toBe(1);
  });

  test('a lone member lets them wait for a slow disk, but not for a full one', () => {
    const askedOfNewLeader = (isFull) => {
      const cluster = new TestCluster({ members: 1 });
      while (cluster.replica(1).raft.role !== 'leader') cluster.run(0.25);
      cluster.diskDelay = 500;
      if (isFull) cluster.member(1).disk.full = true;
      return cluster.call(1, ADD, 5000);
    };
    expect(askedOfNewLeader(false).type).toBe('Ok');
    expect(askedOfNewLeader(true)).toMatchObject({ type: 'Refused', code: 'NOT_READY' });
  });

  test.each([1, 2, 3, 4, 5])('a majority raises a log of level %i at once', (build) => {
    const cluster = new TestCluster({ build, raiseLevelAfter: Infinity });
    cluster.add(cluster.leader(), 'a', 1);
    cluster.settle();
    expect(levels(cluster)).toEqual([build, build, build]);
    for (const member of cluster.members) {
      cluster.crash(member.id);
      member.build = HIGHEST_LEVEL;
    }
    for (const id of [1, 2]) cluster.start(id);
    expect(cluster.add(cluster.leader(), 'a', 1)).toMatchObject({ type: 'Ok', value: 2 });
    cluster.settle();
    expect(levels(cluster)).toEqual([FLOOR_LEVEL, FLOOR_LEVEL, undefined]);
    expect(cluster.replica(1).history).toBeDefined();
  });
});

test('a demotion is marked until the next promotion', () => {
  const cluster = new TestCluster();
  const id = cluster.follower();
  const change = (type: 'demote' | 'promote') => {
    const request = { type: 'ChangeMembership', changes: [{ type, id }], mode: 'single' } as const;
    cluster.settle();
    expect(cluster.call(cluster.leader(), request)).toMatchObject({ type: 'Ok' });
    return cluster.replica(cluster.leader()).raft.configuration.members.find((m) => m.id === id);
  };
  expect(change('demote')).toMatchObject({ role: 'learner', demoted: true });
  expect(change('promote')).not.toHaveProperty('demoted');
});

describe('on request', () => {
  test('the level rises on all members when all support it, and survives restarts and snapshots', () => {
    const cluster = new TestCluster({ build: NEXT, snapshot: { ...NEVER, everyEntries: 20 } });
    cluster.add(cluster.leader(), 'a', 1);
    cluster.introduce();
    expect(cluster.call(cluster.follower(), RAISE)).toMatchObject({ code: 'NOT_LEADER' });
    expect(cluster.call(cluster.leader(), RAISE)).toMatchObject({ value: NEXT });
    cluster.settle();
    expect(levels(cluster)).toEqual([NEXT, NEXT, NEXT]);
    const digests = cluster.members.map(({ replica }) => replica!.digest());
    expect(new Set(digests.map(({ hi, lo }) => `${hi} ${lo}`)).size).toBe(1);
    expect(cluster.call(cluster.leader(), RAISE)).toMatchObject({ value: NEXT });
    for (let i = 0; i < 30; i += 1) cluster.add(cluster.leader(), 'a', 1);
    const one = cluster.follower();
    cluster.crash(one);
    cluster.start(one);
    cluster.add(cluster.leader(), 'a', 1);
    cluster.settle();
    expect(cluster.replica(one).raft.snapshot).not.toBeNull();
    expect(levels(cluster)).toEqual([NEXT, NEXT, NEXT]);
  });

  test('a silent, absent or older member holds the level back, and is named', () => {
    const cluster = new TestCluster({ build: NEXT });
    const leader = cluster.leader();
    cluster.add(leader, 'a', 1);
    const [one, other] = cluster.members.filter(({ id }) => id !== leader);
    const refused = (...ids: number[]) => {
      expect(cluster.call(leader, RAISE)).toMatchObject({ code: 'LEVEL_HELD_BACK' });
      expect(cluster.replica(leader).levelHeldBackBy).toEqual(ids);
    };
    refused(one!.id, other!.id);
    cluster.introduce();
    cluster.crash(one!.id);
    refused(one!.id);
    one!.build = HIGHEST_LEVEL;
    cluster.start(one!.id);
    cluster.introduce();
    refused(one!.id);
    cluster.crash(one!.id);
    one!.build = NEXT;
    cluster.start(one!.id);
    cluster.introduce();
    expect(cluster.call(leader, RAISE)).toMatchObject({ value: NEXT });
    expect(cluster.replica(leader).levelHeldBackBy).toEqual([]);
  });
});

test('a leader that has not applied its log does not raise the level again', () => {
  const cluster = new TestCluster({ build: NEXT, raiseLevelAfter: 0 });
  cluster.introduce();
  cluster.run(2000);
  expect(levels(cluster)).toEqual([NEXT, NEXT, NEXT]);
  const { lastIndex } = cluster.replica(cluster.leader()).raft.log;
  for (const id of [1, 2, 3]) cluster.crash(id);
  for (const id of [1, 2, 3]) cluster.start(id);
  cluster.introduce();
  cluster.run(2000);
  // The only new entry is the no-op of the new leader.
  expect(cluster.replica(cluster.leader()).raft.log.lastIndex).toBe(lastIndex + 1);
});

test('the level rises automatically once all members have supported it for long enough', () => {
  const cluster = new TestCluster({ build: NEXT, raiseLevelAfter: 5000 });
  const leader = cluster.leader();
  const other = cluster.follower();
  cluster.introduce();
  cluster.run(4000);
  cluster.crash(other);
  cluster.start(other);
  cluster.run(2000);
  cluster.introduce();
  cluster.run(4900);
  expect(cluster.leader()).toBe(leader);
  expect(cluster.replica(leader).level).toBe(FLOOR_LEVEL);
  cluster.run(300);
  expect(levels(cluster)).toEqual([NEXT, NEXT, NEXT]);
});

test.each([
  ['an entry', NEVER],
  ['a snapshot', { everyEntries: 10, everyBytes: 1e12, keep: 0 }],
])('a member of the version before stops at %s of the new level', (_, snapshot) => {
  const cluster = new TestCluster({ build: NEXT, snapshot });
  const old = cluster.member(cluster.follower());
  cluster.add(cluster.leader(), 'a', 1);
  cluster.introduce();
  cluster.settle();
  cluster.crash(old.id);
  // As if nobody had noticed that it will return as an older one.
  const about = cluster.replica(cluster.leader()).peers.introduction(cluster.leader());
  const said = { ...about, from: old.id };
  const leader = cluster.leader();
  cluster.replica(leader).receive(cluster.now, old.id.toString(16).padStart(32, '0'), said);
  const raised = cluster.call(leader, RAISE);
  expect(raised).toMatchObject({ value: NEXT });
  for (let i = 0; i < 30; i += 1) cluster.add(cluster.leader(), 'a', 1);
  old.build = HIGHEST_LEVEL;
  cluster.start(old.id);
  cluster.run(1000);
  expect(old.death).toMatchObject({ code: 'NEWER_FORMAT' });
  expect(String(old.death)).toMatch(/upgrade this member/);
  expect(old.applied.has((raised as { index: number }).index)).toBe(false);
});

/**
 * Written by the first release, commit cd545c3: a session, its command, a batch, a tick; the
 * snapshot after them, and the digest.
 */
const FIRST = {
  entries: [
    '8701010500000019ea60',
    '870103070101018263707574616b',
    '8701040900000082616101',
    '8701051904b0000000f6',
  ],
  snapshot:
    '010000000582011904b0020000001381850119ea600701818201478263707574616b0300000006657374617465',
  digest: { hi: 1699359932, lo: 2936400158 },
};

test('at level 1 entries, snapshots and digests are those of the first release', () => {
  const machine = {
    apply: (command: unknown) => command,
    query: () => null,
    snapshot: () => ['state'].values(),
    restore: () => {},
  };
  const configuration = { members: [], outgoing: null, autoLeave: false, highestId: 1 };
  const state = () => new ReplicatedState(machine, new ClusterTime(0), configuration, undefined);
  const bytes = (hex: string) => Uint8Array.from(Buffer.from(hex, 'hex'));
  const applied = state();
  FIRST.entries.forEach((hex, i) => {
    const data = bytes(hex);
    const place = { index: i + 1, term: 1, kind: 'command', configuration: null } as const;
    applied.apply({ ...place, data, checksum: crc32c(data) }, 0, false);
  });
  const pieces: Uint8Array[] = [];
  const frozen = applied.freeze();
  for (let next = frozen.next(); !next.done; next = frozen.next()) pieces.push(next.value);
  expect(Buffer.concat(pieces).toString('hex')).toBe(FIRST.snapshot);
  expect(applied.digest()).toEqual(FIRST.digest);
  const restored = state();
  const place = { lastIncludedIndex: 4, lastIncludedTerm: 1, configuration, configurationIndex: 0 };
  const snapshot = bytes(FIRST.snapshot);
  restored.restore({ id: 's', ...place, size: snapshot.length, checksum: 0 }, [snapshot], 0);
  expect(restored.digest()).toEqual(FIRST.digest);
  const command = { sessionId: 1, sequence: 1, firstIncomplete: 1, command: ['put', 'k'] };
  const encoded = encodeRequest({ type: 'Command', ...command }, 7)!;
  expect(Buffer.from(encoded).toString('hex')).toBe(FIRST.entries[1]);
});
