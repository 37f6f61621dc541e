/**
 * A leader's round counter starts over after a restart. Proves: the refusal of a message from
 * before the restart does not count as a response to a new round.
 */
import type { AppendEntriesReply } from 'seedraft/core';
import { expect, it } from 'vitest';
import { append, Subject } from './subject.ts';

const LEASES = { leaseReads: true, checkQuorum: true };

/** The response of a member in term 2 to round 1 of term 1, with member 2 as its sender. */
function lateRefusal(): AppendEntriesReply {
  const follower = new Subject({ term: 2, log: [1], config: LEASES });
  const [refusal] = follower.ask(append([1, 1], [], { term: 1 })).messages;
  return { ...(refusal as AppendEntriesReply), from: 2, to: 1 };
}

/** Member 1 led term 1, has restarted, and has committed an entry of term 2. */
function reelected(): Subject {
  const leader = new Subject({ term: 1, log: [1], config: LEASES });
  leader.wait(100);
  leader.persisted();
  leader.ask({ type: 'RequestVoteReply', voteGranted: true });
  leader.ask({ ...lateRefusal(), success: true, matchIndex: 2, round: 0, lastIndex: 2, from: 3 });
  expect([leader.raft.role, leader.raft.currentTerm, leader.raft.commitIndex]).toEqual([
    'leader',
    2,
    2,
  ]);
  return leader;
}

it('confirms no read that arrived after it was sent', () => {
  const refusal = lateRefusal();
  const leader = reelected();
  leader.step({ type: 'Read', id: 7, mode: 'readIndex' });
  expect(leader.ask(refusal).replies).toEqual([]);
  expect(leader.ask({ ...refusal, round: 1 }).replies).toMatchObject([
    { id: 7, result: { outcome: 'ready' } },
  ]);
});

it('gives no lease', () => {
  const refusal = lateRefusal();
  const leader = reelected();
  leader.wait(30);
  leader.ask(refusal);
  expect(leader.step({ type: 'Read', id: 7, mode: 'lease' }).replies).toEqual([]);
});
