/**
 * Proves: a repair ends when the lost entries and one commit index of the leader are durable, not
 * earlier and not later, and a restart changes nothing about that. An old copy is noticed by its
 * entries, whatever its length.
 */
import { expect, test } from 'vitest';
import { append, only, Subject } from './subject.ts';

/** It has one entry, and had acknowledged three. */
const damaged = () => new Subject({ term: 2, log: [2], repairUntil: 3 });

function wouldVote(subject: Subject): boolean {
  const term = subject.raft.currentTerm + 1;
  const seen = subject.hear({ type: 'PreVote', from: 3, term, lastLogIndex: 99, lastLogTerm: 9 });
  return only(seen, 'PreVoteReply')[0].voteGranted;
}

test('it ends with the write that reaches the first commit index, although newer ones follow', () => {
  const subject = damaged();
  const early = subject.ask(append([1, 2], [2, 2, 2], { commit: 5 }));
  expect(early.persists.map(({ repairUntil }) => repairUntil)).toEqual([undefined]);
  expect(wouldVote(subject)).toBe(false);

  const last = subject.hear(append([4, 2], [2], { commit: 9 }));
  expect(last.persists).toMatchObject([{ entries: [{ index: 5 }], repairUntil: 0 }]);
  expect(wouldVote(subject)).toBe(false);
  subject.persisted();
  expect(wouldVote(subject)).toBe(true);
});

test('committed entries are not enough while acknowledged ones are missing', () => {
  const subject = damaged();
  subject.ask(append([1, 2], [2], { commit: 2 }));
  expect(wouldVote(subject)).toBe(false);
  subject.ask(append([2, 2], [2], { commit: 2 }));
  expect(wouldVote(subject)).toBe(true);
});

test("a new leader's commit index replaces that of the former one", () => {
  const subject = damaged();
  subject.ask(append([1, 2], [2], { commit: 3 }));
  subject.ask(append([2, 2], [2, 3], { commit: 5, term: 3, from: 3 }));
  expect(wouldVote(subject)).toBe(false);
  subject.ask(append([4, 3], [3], { commit: 7, from: 3 }));
  expect(wouldVote(subject)).toBe(true);
});

test('after a restart a long log does not end it, but a heartbeat that confirms the log does', () => {
  const subject = new Subject({ term: 2, log: [2, 2, 2, 2], repairUntil: 3 });
  subject.wait(1000);
  expect(wouldVote(subject)).toBe(false);
  expect(subject.ask(append([4, 2], [], { commit: 4 })).persists).toMatchObject([
    { repairUntil: 0 },
  ]);
  expect(wouldVote(subject)).toBe(true);
});

test.each([
  ['an earlier index', { rejectedIndex: 3, conflictIndex: 2, conflictTerm: 1 }, 3],
  ['an older term', { rejectedIndex: 5, conflictIndex: 4, conflictTerm: 1 }, 3],
  ['the acknowledged entry', { rejectedIndex: 5, conflictIndex: 3, conflictTerm: 2 }, undefined],
])('a refusal from a long log that names %s', (_, refusal, repairUntil) => {
  const leader = new Subject({ log: [1, 1] });
  leader.elect(2);
  leader.acknowledge(2, 3);
  for (const id of [1, 2]) leader.propose(id);
  const [{ round }] = only(leader.wait(30), 'AppendEntries');
  const rest = { success: false, matchIndex: 0, lastIndex: 50, promise: 0, round };
  const seen = leader.hear({ type: 'AppendEntriesReply', ...refusal, ...rest });
  expect(only(seen, 'AppendEntries').map((rpc) => rpc.repairUntil)).toEqual([repairUntil]);
});

test.each([
  ['of an older term begins a repair', [1, 1, 1, 1, 1], 3],
  ["of the leader's term needs none", [1, 1, 2, 2, 2], 0],
])('a long log %s', (_, log, repairUntil) => {
  const subject = new Subject({ term: 2, log });
  subject.ask({ ...append([1, 1], []), repairUntil: 3 });
  expect(subject.raft.repairUntil).toBe(repairUntil);
});
