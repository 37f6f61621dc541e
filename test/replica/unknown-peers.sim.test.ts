/**
 * Peers announce facts about themselves, such as their memory limits. Proves that a member forgets
 * these facts when a peer disconnects, unless the peer is in the cluster's configuration.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { incarnationOf, TestCluster } from './cluster.ts';

function liveBytes() {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  return process.memoryUsage().heapUsed;
}

function visit(cluster, from) {
  const [replica, at] = [cluster.replica(1), cluster.clockOf(cluster.member(1))];
  const limit = { bytes: 1, heapBytes: 1, isFull: true };
  const about = { ...cluster.replica(2).peers.introduction(1), from, limit };
  replica.receive(at, incarnationOf(from), about);
  const wasKnown = replica.peers.get(from) !== undefined;
  replica.peerLeft(at, from);
  return [wasKnown, replica.peers.get(from) !== undefined];
}

test('what a peer announced outlasts its connection only if it is a member', () => {
  const cluster = new TestCluster();
  expect(visit(cluster, 2)).toEqual([true, true]);
  expect(visit(cluster, 9)).toEqual([true, false]);
});

test.each([
  ['add', 4],
  ['remove', 3],
])('a peer counts as a member while the change to %s it is not committed', (type, id) => {
  const cluster = new TestCluster();
  cluster.passes = (message) => message.type !== 'PreVote' || message.from === 1;
  cluster.settle();
  const { raft } = cluster.replica(1);
  const member = { ...raft.configuration.members[0], id, incarnation: '', role: 'learner' };
  const changes = [type === 'add' ? { type, member } : { type, id }];
  cluster.ask(1, { type: 'ChangeMembership', changes, mode: 'single', force: true });
  expect(raft.configurationIndex).toBeGreaterThan(raft.commitIndex);
  expect(visit(cluster, id)).toEqual([true, true]);
});

test('100,000 peers leave less than an entry of a map each', () => {
  // With tables, a member also keeps the date of each peer.
  const machine = defineMachine({ state: () => ({ rows: table() }), commands: { skip() {} } });
  const cluster = new TestCluster({ machine, own: () => ({ wallClock: () => 1e12 }) });
  const before = liveBytes();
  for (let id = 10; id < 100_010; id += 1) visit(cluster, id);
  expect((liveBytes() - before) / 100_000).toBeLessThan(16);
  expect(cluster.leader()).toBeGreaterThan(0);
});
