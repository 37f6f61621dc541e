/** Proves: a read never waits for an entry that a full disk keeps its member from applying. */
import { expect, test } from 'vitest';
import { TestCluster } from './cluster.ts';

const ADD = {
  type: 'Command',
  sessionId: 0,
  sequence: 0,
  firstIncomplete: 0,
  command: { add: 1, to: 'a' },
} as const;
const READS = [
  { type: 'Query', mode: 'linearizable', query: 'a' },
  { type: 'Capture', mode: 'linearizable' },
] as const;

test.each(['leader', 'follower'] as const)('a disk fills up at the %s of five members', (role) => {
  const cluster = new TestCluster({ members: 5 });
  const leader = cluster.leader();
  cluster.settle();
  const id = cluster[role]();
  cluster.member(id).disk.full = true;
  cluster.ask(leader, ADD);
  cluster.run(25);
  const { raft, appliedIndex } = cluster.replica(id);
  expect(raft.commitIndex).toBe(appliedIndex + 1);
  // DISK_FULL reports this, and NO_PROGRESS must not.
  expect([...cluster.replica(id).heldStates()]).toEqual([]);

  for (const read of READS) {
    expect(cluster.call(id, read, 50)).toMatchObject({
      type: 'Refused',
      code: 'NOT_READY',
      reason: expect.stringMatching(/disk of this member is full/),
    });
  }
  expect(cluster.call(id, { type: 'Query', mode: 'stale', query: 'a' })).toMatchObject({
    value: 0,
  });
  cluster.member(id).disk.full = false;
  cluster.settle();
  expect(cluster.call(id, READS[0])).toMatchObject({ type: 'Ok', value: 1 });
});
