/**
 * Proves: a lease ends before the follower that backs it may vote for another candidate. This holds
 * for every accepted timeout and drift bound, with clocks that drift as far as the bound allows,
 * and with different settings on the two members.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { append, only, Subject } from './subject.ts';

const LEASES = { leaseReads: true, checkQuorum: true, heartbeatInterval: 1 };

/** A member's clock, which shows whole milliseconds. */
interface Clock {
  readonly offset: number;
  readonly rate: number;
}
const shows = (clock: Clock, time: number): number => Math.floor(clock.offset + time * clock.rate);
const timeWhen = (clock: Clock, shown: number): number => (shown - clock.offset) / clock.rate;

/** A leader that has committed in its term, and the round of a heartbeat that it sends at `at`. */
function leaderAt(at: number, electionTimeout: number, clockDriftBound: number) {
  const timeouts = { electionTimeoutMin: electionTimeout, electionTimeoutMax: electionTimeout };
  const leader = new Subject({ config: { ...LEASES, ...timeouts, clockDriftBound } });
  leader.now = at - 1;
  leader.wait(0);
  leader.ask({ type: 'RequestVoteReply', voteGranted: true });
  leader.acknowledge(2, 1);
  const { round } = only(leader.wait(1), 'AppendEntries')[0]!;
  return { leader, round };
}

const isServed = (leader: Subject): boolean =>
  leader
    .step({ type: 'Read', id: 1, mode: 'lease' })
    .replies.some(({ result }) => result.outcome === 'ready');

const setup = fc.record({
  timeouts: fc.tuple(fc.integer({ min: 2, max: 60_000 }), fc.integer({ min: 2, max: 60_000 })),
  bound: fc.oneof(fc.constantFrom(0, 0.001, 0.05), fc.double({ min: 0, max: 0.99, noNaN: true })),
  slow: fc.constantFrom(1, 1, 0.5, 0, -1),
  fast: fc.constantFrom(1, 1, 0.5, 0, -1),
  offsets: fc.tuple(
    fc.double({ min: 0, max: 1, noNaN: true }),
    fc.double({ min: 0, max: 1, noNaN: true }),
  ),
});

it('has ended when the follower may vote for another', async () => {
  let served = 0;
  await fc.assert(
    fc.property(setup, ({ timeouts, bound, slow, fast, offsets }) => {
      const ours = { offset: 200_000 + offsets[0], rate: 1 - bound * slow };
      const theirs = { offset: 200_000 + offsets[1], rate: 1 + bound * fast };
      const { leader, round } = leaderAt(shows(ours, 0), timeouts[0], bound);
      const follower = new Subject({
        config: {
          ...LEASES,
          electionTimeoutMin: timeouts[1],
          electionTimeoutMax: timeouts[1],
          clockDriftBound: bound,
        },
      });
      follower.now = shows(theirs, 0);
      const answer = only(follower.ask(append([0, 0], [], { term: 1 })), 'AppendEntriesReply')[0]!;
      leader.ask({ ...answer, from: 2, success: true, matchIndex: 1, round });
      if (isServed(leader)) served += 1;

      const candidacy = {
        type: 'RequestVote',
        from: 3,
        term: 2,
        lastLogIndex: 9,
        lastLogTerm: 1,
        transfer: false,
      } as const;
      const free = follower.now + timeouts[1];
      follower.now = free - 1;
      expect(follower.ask(candidacy).messages, 'a vote within the promise').toEqual([]);
      follower.now = free;
      expect(follower.ask(candidacy).messages).toMatchObject([{ voteGranted: true }]);
      leader.now = Math.max(leader.now, shows(ours, timeWhen(theirs, free)));
      expect(isServed(leader)).toBe(false);
    }),
    { numRuns: 500, seed: 1 },
  );
  expect(served, 'leases that held at first').toBeGreaterThan(300);
});

it('does not rely on followers that make no promise: the read uses a round of heartbeats', () => {
  const { leader, round } = leaderAt(5000, 1000, 0.001);
  const answer = {
    success: true,
    matchIndex: 1,
    rejectedIndex: 0,
    conflictIndex: 0,
    conflictTerm: 0,
    lastIndex: 1,
  };
  leader.ask({ type: 'AppendEntriesReply', ...answer, round, promise: 0 });
  const asked = leader.step({ type: 'Read', id: 1, mode: 'lease' });
  expect(asked.replies).toEqual([]);
  const next = only(asked, 'AppendEntries')[0]!.round;
  const seen = leader.ask({ type: 'AppendEntriesReply', ...answer, round: next, promise: 0 });
  expect(seen.replies).toMatchObject([{ id: 1, result: { outcome: 'ready' } }]);
});

it('is not held by a member with leases off, which still answers its clients', () => {
  const follower = new Subject();
  const answer = only(follower.ask(append([0, 0], [], { term: 1 })), 'AppendEntriesReply')[0]!;
  expect(answer.promise).toBe(0);
  const leader = new Subject();
  leader.elect(2);
  leader.acknowledge(2, 1);
  const asked = leader.step({ type: 'Read', id: 1, mode: 'lease' });
  expect(only(asked, 'AppendEntries')).toHaveLength(2);
  expect(asked.replies).toEqual([]);
});

it('keeps the promise of an earlier boot, even after new contact with the leader', () => {
  const config = { ...LEASES, electionTimeoutMin: 50, electionTimeoutMax: 500 };
  const follower = new Subject({ log: [3], config });
  const until = follower.now + 500;
  follower.ask(append([1, 3], []));
  expect(follower.raft.leader).toBe(2);
  expect(follower.raft.deadline).toBe(until);
});
