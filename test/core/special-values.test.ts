/** Proves: no legal time, id or index has a second meaning inside the core. */
import { expect, test } from 'vitest';
import { append, only, Subject, snapshotAt } from './subject.ts';

function leader(start = {}): Subject {
  const subject = new Subject({ ...start, config: { leaseReads: true, checkQuorum: true } });
  subject.elect(2);
  subject.acknowledge(2, 1);
  return subject;
}

test.each([-60_000, -100, 0, 2 ** 41])('a leader whose clock starts at %i', (at) => {
  const subject = leader({ at });
  expect(subject.step({ type: 'Read', id: 1, mode: 'lease' }).replies).toEqual([]);

  const order = subject.step({ type: 'TransferLeadership', id: 2, target: 2 });
  expect(only(order, 'TimeoutNow')).toHaveLength(1);
  expect(only(subject.wait(1), 'TimeoutNow')).toEqual([]);
  expect(subject.hear({ type: 'TimeoutNowReply', reason: 'NOT_READY' }).replies).toMatchObject([
    { id: 2, result: { code: 'NOT_READY' } },
  ]);
});

test.each([
  { type: 'Propose', proposals: [{ id: 0, data: new Uint8Array(1) }] },
  { type: 'ChangeMembership', id: 0, mode: 'single', changes: [{ type: 'remove', id: 3 }] },
  { type: 'TransferLeadership', id: 0, target: 1 },
  { type: 'TransferLeadership', id: 0, target: 9 },
])('$type with the id 0 gets one reply', (request) => {
  const subject = leader();
  const seen = [subject.step(request), subject.persisted()];
  seen.push(subject.acknowledge(2, subject.raft.log.lastIndex));
  expect(seen.flatMap(({ replies }) => replies)).toMatchObject([{ id: 0 }]);
});

test('a joint change whose first entry is compacted is not called superseded', () => {
  const subject = leader();
  const changes = [{ type: 'remove', id: 3 }];
  subject.step({ type: 'ChangeMembership', id: 1, mode: 'joint', changes });
  subject.propose(2);
  subject.persisted();
  // The transfer keeps the leader in the joint configuration.
  subject.step({ type: 'TransferLeadership', id: 3, target: 3 });
  subject.acknowledge(2, 3);
  subject.step({ type: 'Applied', index: 3 });
  const { configuration } = subject.raft;
  const snapshot = snapshotAt(3, 1, { configuration, configurationIndex: 2 });
  subject.acknowledge(3, 3);
  subject.step({ type: 'Compact', snapshot, keep: 0 });
  expect(subject.raft.log.termAt(2)).toBeUndefined();

  const { replies } = subject.ask(append([3, 1], [], { term: 2 }));
  expect(replies.find(({ id }) => id === 1).result.outcome).toBe('unknown');
});
