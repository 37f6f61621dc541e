/**
 * Runs seeded sequences of commands, snapshots, partitions, voter changes, requests to raise the
 * feature level, and restarts into the previous or the current version. Proves: no member diverges;
 * no lease read misses an acknowledged write; the level never falls, and rises only when all
 * members are present and support it; and an old member stops instead of applying an entry that it
 * cannot read.
 */

import { expect, test } from 'vitest';
import { HIGHEST_LEVEL, type Replica } from '../../packages/replica/src/index.ts';
import { PREVIOUS, releasedBuild } from '../released/build.ts';
import { releasedReplica } from '../released/replica.ts';
import { CONFIG, TestCluster } from './cluster.ts';

const released = await releasedBuild();
const previous = released && (await releasedReplica(released));

/** The current members stand for a future version, so that there is a level to raise. */
const NEXT = HIGHEST_LEVEL + 1;
const ADD = { add: 1, to: 'total' };

/** Draws that depend on the seed alone. */
function drawing(seed: number): (below: number) => number {
  let state = seed + 1;
  return (below) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

class Rolling {
  readonly draw: (below: number) => number;
  readonly cluster: TestCluster;
  raised = 0;
  /** Lease reads that were answered at once by a partitioned member. */
  alone = 0;
  changed = 0;
  stopped = 0;
  refused = 0;
  /** By index: what any member made of the entry there. */
  readonly #lines = new Map<number, string>();
  /** By index: all members must agree, and it must not fall. */
  readonly #levels = new Map<number, number>();

  constructor(seed: number, earlier: typeof Replica | undefined) {
    this.draw = drawing(seed);
    this.cluster = new TestCluster({
      seed,
      raft: CONFIG,
      build: NEXT,
      ...(earlier && { earlier }),
      snapshot: { everyEntries: 12, everyBytes: 1e12, keep: 3 },
      tracer: (id) => ({
        onApply: ({ kind, data }) => {
          // The second byte of an envelope is the level that its reader needs.
          if (kind === 'command')
            expect(data[1]).toBeLessThanOrEqual(this.cluster.member(id).build);
        },
      }),
    });
    this.cluster.introduce();
  }

  step(): void {
    const { cluster, draw } = this;
    const member = cluster.members[draw(cluster.members.length)]!;
    switch (draw(6)) {
      case 0:
        if (cluster.members.filter(({ replica }) => replica !== null).length < 3) break;
        cluster.crash(member.id);
        cluster.run(draw(300));
        break;
      case 1:
        this.#raise();
        break;
      case 2:
        if (this.#hasQuorum) this.#cut(cluster.leader());
        break;
      case 3:
        // One that is too old has stopped by then.
        cluster.run(300);
        if (cluster.members.every(({ replica }) => replica !== null)) this.#change();
        break;
      default:
        if (this.#hasQuorum) cluster.add(cluster.leader(), `k${draw(5)}`, 1);
    }
    for (const one of cluster.members) {
      if (one.replica === null) this.#restart(one.id, draw(4) === 0 ? HIGHEST_LEVEL : NEXT);
    }
    cluster.run(draw(200));
    this.check();
  }

  /** Everybody is upgraded in the end: all go on, in one state. */
  finish(): void {
    const { cluster } = this;
    for (const { id, build } of cluster.members) {
      if (build === NEXT && cluster.member(id).replica !== null) continue;
      cluster.crash(id);
      this.#restart(id, NEXT);
    }
    cluster.add(cluster.leader(), 'last', 1);
    cluster.settle();
    this.check();
    const digests = cluster.members.map(({ replica }) => JSON.stringify(replica!.digest()));
    expect(new Set(digests).size).toBe(1);
  }

  check(): void {
    for (const { replica, applied, death, build } of this.cluster.members) {
      if (death !== null) expect(death).toMatchObject({ code: 'NEWER_FORMAT' });
      if (death !== null) expect(build).toBeLessThan(NEXT);
      for (const [index, line] of applied) {
        const known = this.#lines.get(index) ?? line;
        // Some 100,000 of them, so only a difference is worth an expectation.
        if (known !== line) expect(line).toBe(known);
        this.#lines.set(index, line);
      }
      if (replica === null || replica.appliedIndex === 0) continue;
      const { appliedIndex, level } = replica;
      expect(this.#levels.get(appliedIndex) ?? level).toBe(level);
      this.#levels.set(appliedIndex, level);
    }
    const inOrder = [...this.#levels].sort(([a], [b]) => a - b).map(([, level]) => level);
    expect(inOrder).toEqual(inOrder.toSorted((a, b) => a - b));
  }

  /** Demotes a member and promotes it again, with or without a joint configuration. */
  #change(): void {
    const { cluster, draw } = this;
    const leader = cluster.leader();
    const id = cluster.members.find((member) => member.id !== leader)!.id;
    const mode = draw(2) === 0 ? 'single' : 'joint';
    for (const type of ['demote', 'promote'] as const) {
      const order = { type: 'ChangeMembership', changes: [{ type, id }], mode } as const;
      const isDone = () => cluster.call(cluster.leader(), order).type === 'Ok';
      for (let tries = 0; !isDone(); tries += 1) {
        expect(tries).toBeLessThan(20);
        cluster.run(20);
      }
      this.changed += 1;
    }
  }

  /** Isolates `alone` while the others continue. */
  #cut(alone: number): void {
    const { cluster } = this;
    const total = { type: 'Query', mode: 'lease', query: 'total' } as const;
    const command = { sessionId: 0, sequence: 0, firstIncomplete: 0, command: ADD } as const;
    cluster.passes = ({ from, to }) => from !== alone && to !== alone;
    const asked: number[] = [];
    for (let n = 0; n < 60; n += 1) {
      cluster.run(5);
      const next = cluster.members.find(
        ({ id, replica }) => id !== alone && replica?.raft.role === 'leader',
      );
      if (next) asked.push(cluster.ask(next.id, { type: 'Command', ...command }));
      const acknowledged = asked.map((id) => cluster.replies.get(id));
      const most = Math.max(
        0,
        ...acknowledged.map((one) => (one?.type === 'Ok' ? Number(one.value) : 0)),
      );
      if (cluster.member(alone).replica?.raft.role !== 'leader') continue;
      const answer = cluster.replies.get(cluster.ask(alone, total));
      if (answer?.type !== 'Ok') continue;
      expect(answer.value).toBeGreaterThanOrEqual(most);
      this.alone += 1;
    }
    cluster.heal();
  }

  get #hasQuorum(): boolean {
    return this.cluster.members.filter(({ replica }) => replica !== null).length > 1;
  }

  #raise(): void {
    const { cluster } = this;
    if (!this.#hasQuorum) return;
    const leader = cluster.leader();
    // A leader that lacks the highest level cannot raise the cluster to it.
    if (cluster.member(leader).build < NEXT) return;
    const before = cluster.replica(leader).level;
    const canAll = cluster.members.every(
      ({ replica, build }) => replica !== null && build === NEXT,
    );
    const reply = cluster.call(leader, { type: 'RaiseLevel' });
    if (reply.type === 'Ok' && reply.value === NEXT && before < NEXT) {
      expect(canAll).toBe(true);
      this.raised += 1;
    }
    if (reply.type === 'Refused' && reply.code === 'LEVEL_HELD_BACK') this.refused += 1;
  }

  #restart(id: number, build: number): void {
    const { cluster } = this;
    const member = cluster.member(id);
    if (member.death !== null) this.stopped += 1;
    member.death = null;
    // A member that stopped for being too old returns upgraded, as an operator would do it.
    member.build = member.build < NEXT && this.#needsNewer(id) ? NEXT : build;
    cluster.start(id);
    cluster.introduce();
  }

  #needsNewer(id: number): boolean {
    return this.cluster.members.some((one) => one.id !== id && (one.replica?.level ?? 1) === NEXT);
  }
}

test.for([
  ['this code', undefined],
  [PREVIOUS, previous],
] as const)(
  'if the older members run %s, no member diverges and no level is lost',
  ([, earlier], { skip }) => {
    if (earlier === null) return skip('the released version is not here');
    const sum = { raised: 0, stopped: 0, refused: 0, alone: 0, changed: 0 };
    for (let seed = 0; seed < 16; seed += 1) {
      const rolling = new Rolling(seed, earlier);
      for (let n = 0; n < 40; n += 1) rolling.step();
      rolling.finish();
      for (const what of Object.keys(sum) as (keyof typeof sum)[]) sum[what] += rolling[what];
    }
    // Every intended case occurred.
    for (const [what, times] of Object.entries(sum)) expect(times, what).toBeGreaterThan(3);
  },
);

test('a member of the released version that is far behind takes several chunks of a snapshot at once', async ({
  skip,
}) => {
  if (previous === null) return skip('the released version is not here');
  const cluster = new TestCluster({ earlier: previous, build: NEXT });
  const behind = cluster.follower();
  cluster.crash(behind);
  for (let i = 0; i < 20; i += 1) cluster.add(cluster.leader(), `key number ${i}`, i);
  cluster.run(1000);
  cluster.call(cluster.leader(), { type: 'Snapshot' });
  cluster.run(50);
  let underWay = 0;
  let most = 0;
  cluster.watch(({ type }) => {
    if (type === 'InstallSnapshotReply') underWay = 0;
    else if (type === 'InstallSnapshot') most = Math.max(most, ++underWay);
  });
  cluster.member(behind).build = HIGHEST_LEVEL;
  cluster.start(behind);
  cluster.settle();
  expect(most).toBeGreaterThan(2);
  expect(cluster.replica(behind).digest()).toEqual(cluster.replica(cluster.leader()).digest());
});
