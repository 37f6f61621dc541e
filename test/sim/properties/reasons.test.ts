/**
 * Proves that S26 and S27 each catch a hand-written violation and accept the closest legal case.
 */
import type { Event, PeerMessage, RefusalCode } from 'seedraft/core';
import { describe, it } from 'vitest';
import { append, FakeCluster, type FakeMember, requestVote, voted } from './fake-cluster.ts';
import { expectViolation } from './violates.ts';

describe('S26 elections are neither forced nor delayed', () => {
  const member = (options = {}): FakeMember =>
    new FakeCluster({ voters: 5, only: ['S26'], ...options }).member(1);
  const becomes = (role: 'pre-candidate' | 'candidate', term: number) => ({
    role,
    events: [{ type: 'BecameRole', role, term, reason: '' } as const],
  });
  const preVoted = (from: number) =>
    ({ type: 'PreVoteReply', from, to: 1, term: 1, voteGranted: true }) as PeerMessage;

  function hearing(wait: number, isOutranked = false): FakeMember {
    const n1 = member();
    if (isOutranked) {
      n1.reads = (known) => ({
        ...known,
        members: known.members.map((one) => ({ ...one, priority: one.id })),
      });
    }
    n1.at = 1000;
    n1.raft.leader = 2;
    n1.raft.electionDeadline = 1000 + wait;
    n1.receive(append({ from: 2, term: 1 }), { term: 1 });
    return n1;
  }

  it('requires a follower to wait for an election timeout', () => {
    hearing(150);
    hearing(300);
    expectViolation('S26', 'timer to 149 ms instead of 150 to 300', () => hearing(149));
    expectViolation('S26.delay', 'timer to 301 ms', () => hearing(301));
  });

  it('lets a follower wait up to ten election timeouts if others have priority', () => {
    hearing(3000, true);
    expectViolation('S26.delay', 'timer to 3001 ms', () => hearing(3001, true));
  });

  it('forbids votes while the leader is in contact, and requires them after that', () => {
    const ask = (at: number, doing: object): void => {
      const n1 = hearing(200);
      n1.at = at;
      n1.receive(requestVote({ from: 3, term: 2 }), doing);
    };
    ask(1149, {});
    ask(1150, { term: 2, vote: 3 });
    expectViolation('S26', 'must still wait for its current leader', () =>
      ask(1149, { term: 2, vote: 3 }),
    );
    expectViolation('S26', 'refuses n3 its vote for term 2', () => ask(1150, { term: 2 }));
  });

  it('requires a campaign exactly when a quorum has granted pre-votes', () => {
    const campaign = { ...becomes('candidate', 1), term: 1, vote: 1 };
    const asking = (): FakeMember => {
      const n1 = member();
      n1.step(becomes('pre-candidate', 0));
      return n1;
    };
    const answered = (doing: object): void => {
      const n1 = asking();
      n1.receive(preVoted(2));
      n1.receive(preVoted(3), doing);
    };
    answered(campaign);
    expectViolation('S26', 'stays pre-candidate', () => answered({}));
    expectViolation('S26', 'without the pre-votes', () => asking().receive(preVoted(2), campaign));
  });

  it('requires a quorum of votes to elect a leader', () => {
    const n1 = member({ raft: { preVote: false } });
    n1.step({ ...becomes('candidate', 1), term: 1, vote: 1 });
    n1.receive(voted({ from: 2, term: 1, voteGranted: true }));
    expectViolation('S26', 'stays candidate', () =>
      n1.receive(voted({ from: 3, term: 1, voteGranted: true })),
    );
  });

  it('forbids campaigns by learners, and by members whose promises have not expired', () => {
    const learner = new FakeCluster({ learners: 1, only: ['S26'] }).member(4);
    expectViolation('S26', 'it is not a voter', () => learner.step(becomes('pre-candidate', 0)));
    const restarted = (at: number): void => {
      const n1 = member({ voters: 1 });
      n1.crash();
      n1.boot({ promised: 300 });
      n1.at = at;
      n1.step({ ...becomes('candidate', 1), term: 1, vote: 1 });
    };
    restarted(300);
    expectViolation('S26', 'a lease that it granted before its restart', () => restarted(299));
  });
});

describe('S27 reported reasons are true', () => {
  const member = (): FakeMember => new FakeCluster({ only: ['S27'] }).member(1);

  function refuse(code: RefusalCode, leader: number): void {
    const n1 = member();
    n1.raft.leader = leader;
    const result = { outcome: 'rejected', code, leader } as const;
    n1.step({ replies: [{ type: 'ProposalReply', id: 7, result }] });
  }

  it('distinguishes no leader from a different leader, and rejects a full disk without a fault', () => {
    refuse('NO_LEADER', 0);
    refuse('NOT_LEADER', 2);
    expectViolation('S27', 'with NO_LEADER, but that reason is not true', () =>
      refuse('NO_LEADER', 2),
    );
    expectViolation('S27', 'with NOT_LEADER', () => refuse('NOT_LEADER', 0));
    expectViolation('S27', 'with NO_SPACE', () => refuse('NO_SPACE', 2));
  });

  it('requires high and low water marks to alternate, with the low one below the high one', () => {
    const high = (uncommittedBytes: number): Event => ({ type: 'HighWater', uncommittedBytes });
    const low = (uncommittedBytes: number): Event => ({ type: 'LowWater', uncommittedBytes });
    const report = (...events: Event[]) => member().step({ events });
    report(high(7500), low(5000), high(9000));
    expectViolation('S27', 'HighWater with 0', () => report(high(0)));
    expectViolation('S27', 'HighWater again', () => report(high(7500), high(8000)));
    expectViolation('S27', 'LowWater with 7500', () => report(high(7500), low(7500)));
  });

  it('requires a change of role to be reported', () => {
    expectViolation('S27', 'emits no event for that', () =>
      member().step({ role: 'pre-candidate' }),
    );
  });
});
