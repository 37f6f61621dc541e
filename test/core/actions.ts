/**
 * Operations on a manually driven cluster, as data that fast-check generates and shrinks. An
 * operation that does not apply does nothing.
 */

import * as fc from 'fast-check';
import type { Configuration, MemberChange, RaftConfig } from 'seedraft/core';
import { defaultConfig } from 'seedraft/core';
import type { Invariants } from './invariants.ts';
import { ManualCluster, type Member } from './manual-cluster.ts';
import { member, voters } from './world.ts';

/** All ids that may ever be in the cluster. */
const MEMBERS = 6;

/**
 * `who` is a member id, or 0 for the leader of the latest term. `which` selects a message in
 * flight, modulo their number.
 */
export type Action =
  | { readonly type: 'flow'; readonly messages: number }
  | { readonly type: 'elect' | 'tick' | 'answer' | 'apply' | 'stale answer'; readonly who: number }
  | { readonly type: 'crash' | 'restart' | 'campaign' | 'alarm' | 'read'; readonly who: number }
  | { readonly type: 'isolate'; readonly who: number }
  | { readonly type: 'heal' }
  | { readonly type: 'no space' | 'broken disk'; readonly who: number }
  | { readonly type: 'deliver' | 'drop' | 'copy'; readonly which: number }
  | { readonly type: 'land'; readonly who: number; readonly writes: number }
  | { readonly type: 'propose'; readonly who: number; readonly count: number }
  | { readonly type: 'compact'; readonly who: number; readonly keep: number }
  | { readonly type: 'transfer'; readonly who: number; readonly target: number }
  | {
      readonly type: 'change';
      readonly who: number;
      readonly mode: 'single' | 'joint' | 'explicit';
      readonly changes: readonly MemberChange[];
    };

const id = fc.integer({ min: 1, max: MEMBERS });
const who = fc.oneof({ weight: 2, arbitrary: fc.constant(0) }, { weight: 1, arbitrary: id });
const which = fc.nat({ max: 30 });

const change: fc.Arbitrary<MemberChange> = fc.oneof(
  fc
    .tuple(id, fc.constantFrom('voter' as const, 'learner' as const))
    .map(([added, role]) => ({ type: 'add' as const, member: member(added, role) })),
  fc.record({ type: fc.constantFrom('promote' as const, 'demote' as const), id }),
  fc.record({ type: fc.constant('remove' as const), id }),
);

function weighted(
  table: readonly (readonly [number, fc.Arbitrary<Action>])[],
): fc.Arbitrary<Action> {
  return fc.oneof(...table.map(([weight, arbitrary]) => ({ weight, arbitrary })));
}

function to<T extends Action['type']>(type: T, target: fc.Arbitrary<number>): fc.Arbitrary<Action> {
  return target.map((drawn) => ({ type, who: drawn }) as Action);
}

export const action: fc.Arbitrary<Action> = weighted([
  [12, fc.integer({ min: 1, max: 40 }).map((messages) => ({ type: 'flow', messages }))],
  [5, to('elect', id)],
  [4, to('tick', who)],
  [3, to('answer', id)],
  [2, to('apply', id)],
  [1, to('stale answer', id)],
  [1, to('crash', who)],
  [3, to('restart', id)],
  [1, to('campaign', id)],
  [1, to('alarm', id)],
  [4, to('read', who)],
  [1, to('isolate', who)],
  [1, fc.constant({ type: 'heal' } as const)],
  [1, to('no space', who)],
  [1, to('broken disk', who)],
  [8, which.map((drawn) => ({ type: 'deliver', which: drawn }))],
  [4, which.map((drawn) => ({ type: 'drop', which: drawn }))],
  [2, which.map((drawn) => ({ type: 'copy', which: drawn }))],
  [4, fc.record({ type: fc.constant('land' as const), who, writes: fc.constantFrom(1, 1, 2, 9) })],
  [9, fc.record({ type: fc.constant('propose' as const), who, count: fc.constantFrom(1, 1, 3) })],
  [3, fc.record({ type: fc.constant('compact' as const), who, keep: fc.nat({ max: 3 }) })],
  [2, fc.record({ type: fc.constant('transfer' as const), who, target: fc.nat({ max: MEMBERS }) })],
  [
    3,
    fc.record({
      type: fc.constant('change' as const),
      who: fc.constant(0),
      mode: fc.constantFrom('single' as const, 'joint' as const, 'explicit' as const),
      changes: fc.array(change, { maxLength: 2 }),
    }),
  ],
]);

export interface Setup {
  readonly size: number;
  readonly knobs: Partial<RaftConfig>;
}

export const setup: fc.Arbitrary<Setup> = fc.record({
  size: fc.integer({ min: 1, max: 5 }),
  knobs: fc.record({
    preVote: fc.boolean(),
    checkQuorum: fc.boolean(),
    forwardProposals: fc.boolean(),
    autoPromote: fc.boolean(),
    maxAppendEntries: fc.constantFrom(1, 2, 1024),
    maxInflightMessages: fc.constantFrom(1, 2, 64),
    snapshotChunkBytes: fc.constantFrom(16, 4096),
  }),
});

/** Creates `size` voters, and further members that wait to be added. */
export function assemble({ size, knobs }: Setup, invariants: Invariants): ManualCluster {
  const times = { electionTimeoutMin: 150, electionTimeoutMax: 300, heartbeatInterval: 50 };
  const config = { ...defaultConfig, ...times, transferTimeout: 500, ...knobs };
  const cluster = new ManualCluster({ config, watch: invariants.watch });
  invariants.cluster = cluster;
  const first: Configuration = voters(...Array.from({ length: size }, (_, i) => i + 1));
  for (let added = 1; added <= MEMBERS; added += 1) {
    cluster.add(added, added <= size ? first : undefined);
  }
  return cluster;
}

export function leaderOf(cluster: ManualCluster): Member | null {
  let latest: Member | null = null;
  for (const candidate of cluster.members.values()) {
    if (candidate.raft?.role !== 'leader') continue;
    if (candidate.raft.currentTerm > (latest?.raft?.currentTerm ?? 0)) latest = candidate;
  }
  return latest;
}

/**
 * Disks and state machines keep up, and up to `messages` are delivered in the order they were sent.
 */
export function flow(cluster: ManualCluster, messages: number): void {
  for (const each of cluster.members.values()) cluster.carryOut(each);
  for (let i = 0; i < messages && cluster.network.length > 0; i += 1) {
    const rpc = cluster.network[0]!;
    cluster.deliver(rpc);
    cluster.carryOut(cluster.member(rpc.to));
  }
}

export function perform(cluster: ManualCluster, invariants: Invariants, drawn: Action): void {
  if (drawn.type === 'flow') flow(cluster, drawn.messages);
  else if (drawn.type === 'heal') cluster.isolated.clear();
  else if ('which' in drawn) {
    const rpc = cluster.network[drawn.which % Math.max(1, cluster.network.length)];
    if (rpc !== undefined) cluster[drawn.type](rpc);
  } else {
    const target = drawn.who === 0 ? leaderOf(cluster) : cluster.member(drawn.who);
    if (target === null) return;
    if (drawn.type === 'restart') {
      if (target.raft === null) cluster.start(target);
    } else if (target.raft !== null) performAt(cluster, invariants, target, drawn);
  }
}

function performAt(
  cluster: ManualCluster,
  invariants: Invariants,
  target: Member,
  drawn: Action,
): void {
  switch (drawn.type) {
    case 'elect':
      cluster.tick(target);
      flow(cluster, 40);
      break;
    case 'tick':
      cluster.tick(target);
      break;
    case 'land':
      cluster.land(target, drawn.writes);
      break;
    case 'answer':
      cluster.answer(target);
      break;
    case 'stale answer':
      // A stale completion. Sequence number 0 precedes every write.
      cluster.step(target, { type: 'Persisted', seq: 0 });
      break;
    case 'apply':
      cluster.apply(target);
      break;
    case 'crash':
      cluster.crash(target);
      invariants.forgive(target);
      break;
    case 'isolate':
      cluster.isolated.add(target.id);
      break;
    case 'compact':
      cluster.compact(target, drawn.keep);
      break;
    case 'no space':
    case 'broken disk':
      failDisk(cluster, target, drawn.type === 'no space' ? 'NO_SPACE' : 'EIO');
      break;
    default:
      request(cluster, invariants, target, drawn);
  }
}

function failDisk(cluster: ManualCluster, target: Member, code: string): void {
  const failed = target.writes.find((write) => write.type === 'persist');
  if (failed?.type !== 'persist') return;
  cluster.step(target, { type: 'PersistFailed', seq: failed.persist.seq, code });
}

function request(
  cluster: ManualCluster,
  invariants: Invariants,
  target: Member,
  drawn: Action,
): void {
  if (drawn.type === 'propose') {
    for (let i = 0; i < drawn.count; i += 1) propose(cluster, invariants, target);
  } else if (drawn.type === 'read') {
    cluster.step(target, { type: 'Read', id: invariants.ask(target, 'read'), mode: 'readIndex' });
  } else if (drawn.type === 'campaign') cluster.step(target, { type: 'Campaign' });
  else if (drawn.type === 'alarm') {
    // The member is told, rightly or wrongly, that its leader is down.
    const id = target.raft?.leader ?? 0;
    cluster.step(target, { type: 'PeerDown', id });
  } else if (drawn.type === 'transfer') {
    const asked = invariants.ask(target, 'transfer');
    cluster.step(target, { type: 'TransferLeadership', id: asked, target: drawn.target });
  } else if (drawn.type === 'change') {
    const { changes, mode } = drawn;
    cluster.step(target, {
      type: 'ChangeMembership',
      id: invariants.ask(target, 'change'),
      changes,
      mode,
    });
  }
}

export function propose(cluster: ManualCluster, invariants: Invariants, target: Member): number {
  const asked = invariants.ask(target, 'proposal');
  cluster.propose(target, asked, `command ${asked}`);
  return asked;
}
