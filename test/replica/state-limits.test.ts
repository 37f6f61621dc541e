/**
 * Proves: the state grows only while every voter has room, whichever member a command reaches and
 * whatever the others know; deletions go on; a learner or a dead voter does not hold up writes.
 */

import { expect, test } from 'vitest';
import { KvMachine, put, remove } from '../../packages/kv/src/index.ts';
import { incarnationOf, TestCluster } from './cluster.ts';

const NONE = Number.MAX_SAFE_INTEGER;
const SMALL = 3;

/** Reports no heap and a smaller size, as a state on disk does. */
class WithoutHeap extends KvMachine {
  override size(): number {
    return Math.floor(super.size() / 4);
  }

  override heapBytes(): number {
    return 0;
  }
}

/** Member 1 leads, and only member 3 has a limit. */
function clusterWith(small: { bytes?: number; heapBytes?: number }, isLeaderOnDisk = false) {
  const cluster = new TestCluster({
    raft: { forwardProposals: true, leaseReads: false },
    own: (id) => {
      const limit = { bytes: NONE, heapBytes: NONE, ...(id === SMALL && small) };
      const facts = {
        process: incarnationOf(id),
        version: '0.3.0',
        name: '',
        peerAddress: '',
        clientAddress: '',
        limit,
      };
      return {
        machine: isLeaderOnDisk && id !== SMALL ? new WithoutHeap() : new KvMachine(),
        maxStateBytes: limit.bytes,
        maxHeapBytes: limit.heapBytes,
        facts: () => facts,
      };
    },
  });
  cluster.introduce();
  cluster.replica(1).campaign(cluster.clockOf(cluster.member(1)));
  expect(cluster.leader()).toBe(1);
  cluster.settle();
  return cluster;
}

function write(cluster: TestCluster, id: number, command: unknown) {
  return cluster.call(id, {
    type: 'Command',
    sessionId: 0,
    sequence: 0,
    firstIncomplete: 0,
    command,
  });
}

/** Writes keys of about 400 bytes until one is refused. Returns their number. */
function fill(cluster: TestCluster, id: number, code = 'STATE_LIMIT'): number {
  for (let keys = 0; keys < 50; keys += 1) {
    const reply = write(cluster, id, put('', `k${keys}`, 1));
    cluster.run(25);
    if (reply.type === 'Ok') continue;
    expect(reply).toMatchObject({ type: 'Refused', code });
    return keys;
  }
  return Infinity;
}

test.each([
  ['size', 1, { bytes: 4000 }, false],
  ['size', 2, { bytes: 4000 }, false],
  ['size, which is smaller at the others,', 1, { bytes: 4000 }, true],
  ['heap', 1, { heapBytes: 4000 }, false],
  ['heap, which the others do not have,', 1, { heapBytes: 4000 }, true],
  ['heap, which the others do not have,', 2, { heapBytes: 4000 }, true],
])("one voter's limit of the %s holds for writes at member %i", (_, id, limit, isOnDisk) => {
  const cluster = clusterWith(limit, isOnDisk);
  expect(fill(cluster, id)).toBe(10);
  expect(write(cluster, id, put('', 'more', 1)).reason).toMatch(/^Member 3 is at its limit/);
  expect(write(cluster, id, remove('', 'k0')).type).toBe('Ok');
  expect(write(cluster, id, put('', 'k0', 1)).type).toBe('Ok');
});

test('the leader refuses writes forwarded by a follower that has not heard of the limit', () => {
  const cluster = clusterWith({ bytes: 4000 });
  cluster.passes = ({ type, to }) => type !== 'About' || to !== 2;
  cluster.crash(2);
  cluster.start(2);
  cluster.run(100);
  expect(fill(cluster, 2, 'LOG_LIMIT')).toBe(10);
  expect(write(cluster, 2, remove('', 'k0')).type).toBe('Ok');
});

test.each([1, 2])(
  'the limit of a voter outlasts a restart, but not its death (member %i)',
  (id) => {
    const cluster = clusterWith({ bytes: 4000 });
    fill(cluster, id);
    cluster.crash(SMALL);
    cluster.run(3000);
    expect(write(cluster, id, put('', 'more', 1))).toMatchObject({ code: 'STATE_LIMIT' });
    cluster.run(3000);
    expect(write(cluster, id, put('', 'more', 1)).type).toBe('Ok');
  },
);

test('the limit of a learner does not hold up the cluster', () => {
  const cluster = clusterWith({ bytes: 4000 });
  const changes = [{ type: 'demote', id: SMALL }] as const;
  expect(cluster.call(1, { type: 'ChangeMembership', changes, mode: 'single' }).type).toBe('Ok');
  expect(fill(cluster, 1)).toBe(Infinity);
});
