/**
 * Proves that the feature level rises, on request or automatically, only when every member is
 * present and supports it, and never falls across restarts and snapshots. A member that does not
 * support it stops before applying the entry or snapshot that needs it. At level 1, all bytes match
 * those of the first release.
 */
import { crc32c } from 'seedraft/codec';
import { describe, expect, test } from 'vitest';
import { encodeRequest } from '../../packages/replica/src/contract/envelope.ts';
import { HIGHEST_LEVEL, ROLLBACK_LEVEL } from '../../packages/replica/src/index.ts';
import { ClusterTime } from '../../packages/replica/src/sessions/cluster-time.ts';
import { ReplicatedState } from '../../packages/replica/src/state/state.ts';
import { NEVER, TestCluster } from './cluster.ts';

const RAISE = { type: 'RaiseLevel' } as const;
const levels = (cluster: TestCluster) => cluster.members.map(({ replica }) => replica?.level);

test('a demotion is marked permanently once all members can read the mark', () => {
  const cluster = new TestCluster();
  const id = cluster.follower();
  const change = (type: 'demote' | 'promote') => {
    const request = { type: 'ChangeMembership', changes: [{ type, id }], mode: 'single' } as const;
    cluster.settle();
    expect(cluster.call(cluster.leader(), request)).toMatchObject({ type: 'Ok' });
    return cluster.replica(cluster.leader()).raft.configuration.members.find((m) => m.id === id);
  };
  expect(change('demote')).not.toHaveProperty('demoted');
  change('promote');
  cluster.introduce();
  cluster.call(cluster.leader(), RAISE);
  expect(change('demote')).toMatchObject({ role: 'learner', demoted: true });
  expect(change('promote')).not.toHaveProperty('demoted');
});

describe('on request', () => {
  test('the level rises on all members when all support it, and survives restarts and snapshots', () => {
    const cluster = new TestCluster({ snapshot: { ...NEVER, everyEntries: 20 } });
    cluster.add(cluster.leader(), 'a', 1);
    cluster.introduce();
    expect(cluster.call(cluster.follower(), RAISE)).toMatchObject({ code: 'NOT_LEADER' });
    expect(cluster.call(cluster.leader(), RAISE)).toMatchObject({ value: HIGHEST_LEVEL });
    cluster.settle();
    expect(levels(cluster)).toEqual([HIGHEST_LEVEL, HIGHEST_LEVEL, HIGHEST_LEVEL]);
    const digests = cluster.members.map(({ replica }) => replica!.digest());
    expect(new Set(digests.map(({ hi, lo }) => `${hi} ${lo}`)).size).toBe(1);
    expect(cluster.call(cluster.leader(), RAISE)).toMatchObject({ value: HIGHEST_LEVEL });
    for (let i = 0; i < 30; i += 1) cluster.add(cluster.leader(), 'a', 1);
    const one = cluster.follower();
    cluster.crash(one);
    cluster.start(one);
    cluster.add(cluster.leader(), 'a', 1);
    cluster.settle();
    expect(cluster.replica(one).raft.snapshot).not.toBeNull();
    expect(levels(cluster)).toEqual([HIGHEST_LEVEL, HIGHEST_LEVEL, HIGHEST_LEVEL]);
  });

  test('a silent, absent or older member holds the level back, and is named', () => {
    const cluster = new TestCluster();
    const leader = cluster.leader();
    const [one, other] = cluster.members.filter(({ id }) => id !== leader);
    const refused = (...ids: number[]) => {
      expect(cluster.call(leader, RAISE)).toMatchObject({ code: 'LEVEL_HELD_BACK' });
      expect(cluster.replica(leader).levelHeldBackBy).toEqual(ids);
    };
    refused(one!.id, other!.id);
    cluster.introduce();
    cluster.crash(one!.id);
    refused(one!.id);
    one!.build = 1;
    cluster.start(one!.id);
    cluster.introduce();
    refused(one!.id);
    cluster.crash(one!.id);
    one!.build = HIGHEST_LEVEL;
    cluster.start(one!.id);
    cluster.introduce();
    expect(cluster.call(leader, RAISE)).toMatchObject({ value: HIGHEST_LEVEL });
    expect(cluster.replica(leader).levelHeldBackBy).toEqual([]);
  });
});

test('a leader that has not applied its log does not raise the level again', () => {
  const cluster = new TestCluster({ raiseLevelAfter: 0 });
  cluster.introduce();
  cluster.run(2000);
  expect(levels(cluster)).toEqual([HIGHEST_LEVEL, HIGHEST_LEVEL, HIGHEST_LEVEL]);
  const { lastIndex } = cluster.replica(cluster.leader()).raft.log;
  for (const id of [1, 2, 3]) cluster.crash(id);
  for (const id of [1, 2, 3]) cluster.start(id);
  cluster.introduce();
  cluster.run(2000);
  // The only new entry is the no-op of the new leader.
  expect(cluster.replica(cluster.leader()).raft.log.lastIndex).toBe(lastIndex + 1);
});

test('the level rises automatically once all members have supported it for long enough', () => {
  const cluster = new TestCluster({ raiseLevelAfter: 5000 });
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
  expect(cluster.replica(leader).level).toBe(1);
  cluster.run(300);
  expect(levels(cluster)).toEqual([HIGHEST_LEVEL, HIGHEST_LEVEL, HIGHEST_LEVEL]);
});

test('the levels of the previous release come at once, and only the next one waits', () => {
  const cluster = new TestCluster({ raiseLevel: { after: 5000, atOnceUpTo: ROLLBACK_LEVEL } });
  cluster.leader();
  cluster.introduce();
  cluster.run(4900);
  expect(levels(cluster)).toEqual([ROLLBACK_LEVEL, ROLLBACK_LEVEL, ROLLBACK_LEVEL]);
  cluster.run(300);
  expect(levels(cluster)).toEqual([HIGHEST_LEVEL, HIGHEST_LEVEL, HIGHEST_LEVEL]);
});

test('a founder waits for a level that another founder lacked', () => {
  let isUpgraded = false;
  const cluster = new TestCluster({
    raiseLevel: { after: 5000, isFounder: true },
    own: (id) => (id === 3 && !isUpgraded ? { highestLevel: ROLLBACK_LEVEL } : {}),
  });
  cluster.leader();
  cluster.introduce();
  cluster.run(500);
  expect(levels(cluster)).toEqual([ROLLBACK_LEVEL, ROLLBACK_LEVEL, ROLLBACK_LEVEL]);

  isUpgraded = true;
  cluster.crash(3);
  cluster.start(3);
  expect(cluster.leader()).not.toBe(3);
  cluster.introduce();
  cluster.run(4900);
  expect(levels(cluster)).toEqual([ROLLBACK_LEVEL, ROLLBACK_LEVEL, ROLLBACK_LEVEL]);
  cluster.run(300);
  expect(levels(cluster)).toEqual([HIGHEST_LEVEL, HIGHEST_LEVEL, HIGHEST_LEVEL]);
});

test.each([
  ['an entry', NEVER],
  ['a snapshot', { everyEntries: 10, everyBytes: 1e12, keep: 0 }],
])('a member of the version before stops at %s of the new level', (_, snapshot) => {
  const cluster = new TestCluster({ snapshot });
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
  expect(raised).toMatchObject({ value: HIGHEST_LEVEL });
  for (let i = 0; i < 30; i += 1) cluster.add(cluster.leader(), 'a', 1);
  old.build = 1;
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
