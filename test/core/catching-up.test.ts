/**
 * Proves: several chunks of a snapshot are in flight at once, and lost ones are resent; a learner
 * counts as caught up only when its state machine has caught up.
 */
import { expect, test } from 'vitest';
import { append, only, Subject, snapshotAt } from './subject.ts';
import { member, voters } from './world.ts';

const config = { snapshotChunkBytes: 2, maxInflightMessages: 3 };

/**
 * A leader of term 3 with a compacted log, which has begun to send its 10-byte snapshot to member
 * 2.
 */
function sending() {
  const subject = new Subject({ term: 2, log: [2], snapshot: snapshotAt(9, 2), config });
  subject.elect(3);
  const refusal = { rejectedIndex: 10, conflictIndex: 0, conflictTerm: 0, matchIndex: 0 };
  const seen = subject.ask({
    type: 'AppendEntriesReply',
    success: false,
    ...refusal,
    round: 0,
    lastIndex: 0,
    promise: 0,
  });

  let heard = 0;
  const offsets = (of: typeof seen) =>
    only(of, 'InstallSnapshot').map(({ offset, round }) => {
      heard = round;
      return offset;
    });
  /** The follower's response to the last chunk, or to that of `round`. */
  const stored = (offset: number, round = heard) =>
    offsets(
      subject.ask({
        type: 'InstallSnapshotReply',
        snapshotId: 'snapshot-9',
        offset,
        installed: false,
        matchIndex: 0,
        round,
      }),
    );
  return { subject, first: offsets(seen), stored, offsets, round: heard };
}

test('chunks are sent within the window, and responses advance it', () => {
  const { first, stored } = sending();
  expect(first).toEqual([0, 2, 4]);
  expect(stored(2)).toEqual([6]);
  expect(stored(6)).toEqual([8]);
  expect(stored(10)).toEqual([]);
});

test('unanswered chunks are resent, and a follower that starts over gets all of them', () => {
  const { subject, stored, offsets } = sending();
  expect(stored(2)).toEqual([6]);
  expect(offsets(subject.wait(100))).toEqual([2, 4, 6]);
  expect(stored(0)).toEqual([0, 2, 4]);
});

test('late responses do not cause chunks to be resent', () => {
  const { subject, stored, offsets, round } = sending();
  expect(stored(2)).toEqual([6]);
  expect(stored(6)).toEqual([8]);
  expect(stored(2)).toEqual([]);
  expect(offsets(subject.wait(100))).toEqual([6, 8]);
  expect(stored(8)).toEqual([]);
  expect(stored(0, round)).toEqual([]);
  expect(stored(0)).toEqual([0, 2, 4]);
});

test('an answer from before a restart of the follower misleads the leader for one round only', () => {
  const { subject, stored, offsets } = sending();
  expect(stored(2)).toEqual([6]);
  expect(stored(0)).toEqual([0, 2, 4]);
  expect(stored(6)).toEqual([6, 8]);
  expect(stored(2)).toEqual([]);
  expect(offsets(subject.wait(100))).toEqual([6, 8]);
  expect(stored(2)).toEqual([2, 4, 6]);
});

test.each([
  ['learner', false],
  ['voter', true],
] as const)('a %s acknowledges entries before it has read its snapshot: %s', (role, isCounted) => {
  const configuration = { ...voters(1, 2, 3), members: [member(1, role), member(2), member(3)] };
  const subject = new Subject({ term: 3, configuration });
  const snapshot = snapshotAt(9, 3, { configuration });
  const data = new Uint8Array(10);
  subject.hear({ type: 'InstallSnapshot', snapshot, offset: 0, length: 10, data, round: 1 });
  const end = { snapshotId: snapshot.id, offset: 10, complete: true };
  subject.step({ type: 'SnapshotStored', ...end });
  subject.persisted();
  const last = (seen: ReturnType<Subject['ask']>) => only(seen, 'AppendEntriesReply').at(-1);
  const accepted = last(subject.ask(append([9, 3], [3, 3], { commit: 10 })));
  expect(accepted).toMatchObject(
    isCounted ? { success: true, matchIndex: 11 } : { success: false, conflictIndex: 11 },
  );
  subject.step({ type: 'Applied', index: 10 });
  expect(last(subject.ask(append([11, 3], [], { commit: 11 })))).toMatchObject({
    success: true,
    matchIndex: 11,
  });
});

/** A learner that applies one entry in each 10 ms, and always has another one waiting. */
function busyLearner() {
  const configuration = {
    ...voters(1, 2, 3),
    members: [member(1, 'learner'), member(2), member(3)],
  };
  const subject = new Subject({ term: 3, log: [3], configuration });
  const feed = (count: number) => {
    const last = subject.raft.log.lastIndex;
    const rpc = append([last, 3], new Array(count).fill(3), { commit: last + count });
    return only(subject.ask(rpc), 'AppendEntriesReply').at(-1).success;
  };
  const acknowledged = Array.from({ length: 20 }, () => {
    const index = subject.raft.deliveredIndex;
    const success = feed(1);
    subject.now += 10;
    subject.step({ type: 'Applied', index });
    return success;
  });
  return { subject, feed, acknowledged };
}

test('a learner that keeps up acknowledges, although some entry always waits', () => {
  expect(busyLearner().acknowledged.slice(2)).not.toContain(false);
});

test('a learner stops acknowledging when it would need an election timeout for what waits', () => {
  const { feed } = busyLearner();
  feed(50);
  expect(feed(0)).toBe(false);
});

test('a learner stops acknowledging when its state machine stands still', () => {
  const { subject, feed } = busyLearner();
  expect(feed(0)).toBe(true);
  subject.now += 100;
  expect(feed(0)).toBe(false);
});

test('a late acknowledgement with news ends a probe', () => {
  const subject = new Subject();
  subject.elect(2);
  subject.acknowledge(2, 1);
  for (let id = 1; id <= 5; id += 1) subject.propose(id);
  subject.persisted();
  const { round } = subject.wait(30).messages[0];
  const refusal = { success: false, rejectedIndex: 4, conflictIndex: 1, conflictTerm: 1 };
  const rest = { matchIndex: 0, lastIndex: 1, round, promise: 0 };
  subject.ask({ type: 'AppendEntriesReply', ...refusal, ...rest });
  const state = () => subject.raft.status().followers[0].state;
  expect(state()).toBe('probe');
  subject.acknowledge(2, 3);
  expect(state()).toBe('replicate');
});
