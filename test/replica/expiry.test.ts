/**
 * Proves both bounds of expiry in true time, on replicas with the built-in store: a key stays for
 * its ttl and goes soon after, whichever member takes it and however members restart.
 */

import { expect, test } from 'vitest';
import { KvMachine } from '../../packages/kv/src/index.ts';
import { CONFIG, TestCluster } from './cluster.ts';

const TTL = 10_000;

function start(options = {}) {
  const machine = () => new KvMachine();
  const cluster = new TestCluster({ machine, raft: { forwardProposals: true }, ...options });
  cluster.introduce();
  cluster.settle();
  return cluster;
}

function restart(cluster, id) {
  cluster.crash(id);
  cluster.start(id);
  cluster.introduce();
}

/** Retries as clients do. Returns the time of the request that was accepted. */
function put(cluster, id, key, options = {}) {
  const command = ['put', 'default', key, 'value', options];
  const request = { type: 'Command', sessionId: 0, sequence: 0, firstIncomplete: 0, command };
  for (let attempt = 0; attempt < 100; attempt += 1) {
    const askedAt = cluster.now;
    if (cluster.call(id, request).type === 'Ok') return askedAt;
    cluster.run(10);
  }
  throw new Error(`${key} is never accepted`);
}

/** Runs until the key is gone at some member, and returns that time. */
function expiry(cluster, key, meanwhile = (_step) => {}) {
  const hasSeen = new Set();
  for (let step = 1; step < 1000; step += 1) {
    for (const { machine } of cluster.members) {
      const isThere = machine.query(['get', 'default', key]).status === 'found';
      if (isThere) hasSeen.add(machine);
      else if (hasSeen.has(machine)) return cluster.now;
    }
    cluster.run(50);
    meanwhile(step);
  }
  return Infinity;
}

/** How long a key lives that is written through a follower after its restart in a quiet cluster. */
function lifeAfterRestart(cluster) {
  const leader = cluster.leader();
  const follower = cluster.follower();
  put(cluster, leader, 'last');
  cluster.run(12_000);
  restart(cluster, follower);
  cluster.run(500);
  const askedAt = put(cluster, follower, 'lock', { ttl: TTL });
  put(cluster, leader, 'other');
  return expiry(cluster, 'lock') - askedAt;
}

test('a key that is written through a restarted follower lives for its ttl', () => {
  const life = lifeAfterRestart(start());
  expect(life).toBeGreaterThanOrEqual(TTL);
  expect(life).toBeLessThan(TTL + 200);
});

test('a member whose estimate is ahead does not expire keys early when it leads', () => {
  const cluster = start();
  const [old, ahead] = [cluster.leader(), cluster.follower()];
  const restarted = 6 - old - ahead;
  put(cluster, old, 'last');
  cluster.run(12_000);
  restart(cluster, restarted);
  cluster.run(300);
  cluster.call(old, { type: 'TransferLeadership', target: restarted });
  cluster.settle();

  // The follower gets the entry, and its leader crashes before it can report the commit.
  const { commitIndex } = cluster.replica(ahead).raft;
  const askedAt = put(cluster, restarted, 'lock', { ttl: TTL });
  expect(cluster.replica(ahead).raft.commitIndex).toBe(commitIndex);
  cluster.crash(restarted);
  cluster.run(CONFIG.electionTimeoutMin - 10);
  restart(cluster, old);
  cluster.passes = (message) => !(message.from === old && message.type === 'PreVote');
  expect(cluster.leader()).toBe(ahead);
  put(cluster, ahead, 'other');
  expect(expiry(cluster, 'lock') - askedAt).toBeGreaterThanOrEqual(TTL);
});

test.each([1, 3])(
  'restarts of all %i members add at most a second and the outage each',
  (members) => {
    const cluster = start({ members });
    const askedAt = put(cluster, cluster.leader(), 'lock', { ttl: TTL });
    let allowed = TTL + 200;
    const goneAt = expiry(cluster, 'lock', (step) => {
      if (step % 80 !== 0) return;
      const downAt = cluster.now;
      for (const { id } of cluster.members) restart(cluster, id);
      cluster.settle();
      allowed += 1000 + cluster.now - downAt;
    });
    expect(goneAt - askedAt).toBeGreaterThanOrEqual(TTL);
    expect(goneAt - askedAt).toBeLessThan(Math.min(allowed, 2 * TTL));
  },
);

test('a key expires although no leader lasts for a second', () => {
  const cluster = start({ members: 1 });
  const askedAt = put(cluster, 1, 'lock', { ttl: TTL });
  const goneAt = expiry(cluster, 'lock', (step) => {
    if (step % 12 !== 0) return;
    restart(cluster, 1);
    cluster.settle();
  });
  expect(goneAt - askedAt).toBeLessThan(3 * TTL);
});

test('transfers of leadership lose next to no time', () => {
  const cluster = start();
  const askedAt = put(cluster, cluster.leader(), 'lock', { ttl: TTL });
  const leaders = [cluster.leader()];
  const goneAt = expiry(cluster, 'lock', (step) => {
    const target = (cluster.leader() % 3) + 1;
    if (step % 4 === 0) cluster.call(cluster.leader(), { type: 'TransferLeadership', target });
    if (cluster.leader() !== leaders.at(-1)) leaders.push(cluster.leader());
  });
  expect(leaders.length).toBeGreaterThan(40);
  expect(goneAt - askedAt).toBeGreaterThanOrEqual(TTL);
  expect(goneAt - askedAt).toBeLessThan(TTL + 200);
});

test('a cluster in which nothing can expire writes nothing', () => {
  const cluster = start();
  const leader = cluster.leader();
  put(cluster, leader, 'stays');
  const { lastIndex } = cluster.replica(leader).raft.log;
  cluster.run(5000);
  expect(cluster.replica(leader).raft.log.lastIndex).toBe(lastIndex);
});
