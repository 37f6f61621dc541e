/** Bugs that the command properties found, each reduced to the shortest sequence of messages. */
import { expect, it } from 'vitest';
import { append, only, Subject, snapshotAt } from './subject.ts';

it('a read is not retried when its retry and the election timeout are due in the same tick', () => {
  const subject = new Subject({ log: [1] });
  subject.ask(append([1, 1], []));
  subject.step({ type: 'Read', id: 1, mode: 'readIndex' });
  // The campaign has no leader, so the retry must not go to member 0.
  const seen = subject.wait(500);
  expect(seen.replies).toMatchObject([{ id: 1, result: { outcome: 'rejected' } }]);
  expect(seen.messages.map(({ type, to }) => [type, to])).toEqual([
    ['RequestVote', 2],
    ['RequestVote', 3],
  ]);
});

it('queued reads are not forwarded when the pending request is refused with a greater term', () => {
  const subject = new Subject({ log: [1] });
  subject.ask(append([1, 1], []));
  const asked = subject.step({ type: 'Read', id: 1, mode: 'readIndex' });
  subject.step({ type: 'Read', id: 2, mode: 'readIndex' });
  const { id } = only(asked, 'ReadIndex')[0]!;
  // The deposed leader refuses, in a term whose leader is not known here.
  const seen = subject.ask({
    type: 'ReadIndexReply',
    term: 2,
    id,
    index: 0,
    refusal: 'NOT_LEADER',
  });
  expect(seen.replies).toMatchObject([
    { id: 1, result: { outcome: 'rejected' } },
    { id: 2, result: { outcome: 'rejected' } },
  ]);
  expect(seen.messages).toEqual([]);
});

it.each([
  ['an older request', -1, []],
  ['the first request', 0, [1]],
  ['the retry', 1, [1, 2]],
  ['a request that was never sent', 2, []],
])('after a retry, the answer to %s serves only earlier reads', (_, offset, served) => {
  const subject = new Subject({ log: [1] });
  const read = (id) => subject.step({ type: 'Read', id, mode: 'readIndex' });
  subject.ask(append([1, 1], []));
  const [{ id }] = only(read(1), 'ReadIndex');
  read(2);
  let retries = [];
  while (retries.length === 0) {
    subject.ask(append([1, 1], []));
    retries = only(subject.wait(10), 'ReadIndex');
  }
  expect(retries).toMatchObject([{ id: id + 1 }]);
  read(3);
  const seen = subject.ask({ type: 'ReadIndexReply', id: id + offset, index: 1, refusal: null });
  expect(seen.replies).toMatchObject(served.map((id) => ({ id, result: { outcome: 'ready' } })));
  // The third read gets its request once the latest one is answered.
  expect(only(seen, 'ReadIndex')).toHaveLength(offset === 1 ? 1 : 0);
});

it('a repairing follower whose probe was lost gets a snapshot when what it lacks was compacted meanwhile', () => {
  const subject = new Subject({ log: [1, 1, 1, 1], config: { maxAppendEntries: 1 } });
  subject.elect(3);
  // Member 2 repairs its log: it appends entries but acknowledges none.
  const refuse = (rejectedIndex: number, conflictIndex: number, round: number) =>
    subject.ask({
      type: 'AppendEntriesReply',
      from: 2,
      success: false,
      matchIndex: 0,
      rejectedIndex,
      conflictIndex,
      conflictTerm: conflictIndex === 0 ? 0 : 1,
      round,
      lastIndex: 2,
      promise: 0,
    });

  const lost = refuse(4, 2, 0);
  expect(only(lost, 'AppendEntries').at(-1)).toMatchObject({ to: 2, prevLogIndex: 2 });

  subject.acknowledge(3, 5);
  subject.step({ type: 'Applied', index: 5 });
  subject.now += 200;
  const snapshot = snapshotAt(5, subject.raft.currentTerm);
  subject.step({ type: 'Compact', snapshot, keep: 0 });

  const beat = only(subject.wait(30), 'AppendEntries').find(({ to }) => to === 2);
  expect(beat).toMatchObject({ prevLogIndex: 0, entries: [] });
  const seen = refuse(0, 0, beat!.round);
  expect(only(seen, 'InstallSnapshot')).toMatchObject([{ to: 2, snapshot: { id: snapshot.id } }]);
});
