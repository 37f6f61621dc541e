/**
 * Proves: the followers of a silent or dead leader stand one after the other, the first right after
 * the shortest timeout and none before it. Pre-candidates whose requests cross do not split the
 * vote. Every other wait is drawn.
 */
import { firstConfiguration, Raft } from 'seedraft/core';
import { describe, expect, it } from 'vitest';
import { append, type LooseRpc, only, Subject } from './subject.ts';
import { member } from './world.ts';

const CONFIG = {
  electionTimeoutMin: 1000,
  electionTimeoutMax: 2000,
  heartbeatInterval: 200,
  preVote: true,
  checkQuorum: true,
} as const;

/** Member 1 in term 3, which has just heard from `leader`. */
function follower(leader: number, voters = [1, 2, 3], config: object = {}): Subject {
  const subject = new Subject({ term: 3, log: [3], voters, config: { ...CONFIG, ...config } });
  // With leases, the promises of earlier boots must have expired.
  subject.now += CONFIG.electionTimeoutMax;
  subject.ask(append([1, 3], [], { from: leader }));
  return subject;
}

const waitOf = ({ raft, now }: Subject): number => raft.electionDeadline - now;
const FIVE = [1, 2, 3, 4, 5];

describe('followers take turns', () => {
  it.each([{}, { leaseReads: true }])('after a silent leader (%o)', (config) => {
    const waits = [5, 4, 3, 2].map((leader) => waitOf(follower(leader, FIVE, config)));
    expect(waits).toEqual([1010, 1177, 1343, 1510]);
  });

  it('and their status counts the time from the last message of the leader', () => {
    const statuses = [5, 2].map((leader) => follower(leader, FIVE).raft.status());
    expect(statuses).toMatchObject([
      { electionTimeout: 1010, electionElapsed: 0 },
      { electionTimeout: 1510, electionElapsed: 0 },
    ]);
  });

  it('but one without a leader has its drawn timeout in its status', () => {
    const subject = new Subject({ config: CONFIG });
    const drawn = waitOf(subject);
    expect(subject.raft.status()).toMatchObject({ electionTimeout: drawn, electionElapsed: 0 });
  });

  it('beginning with the id after that of the leader', () => {
    const waits = [3, 4, 5, 1].map((id) => {
      const raft = Raft.create({ id, voters: FIVE, config: CONFIG, at: 0 });
      const rpc = { ...append([0, 0], []), from: 2, to: id, term: 1 };
      raft.step({ type: 'Receive', at: 0, rpc });
      return raft.electionDeadline;
    });
    expect(waits).toEqual([1010, 1177, 1343, 1510]);
  });

  it('unless another voter has a higher priority', () => {
    const configuration = firstConfiguration([member(1), member(2, 'voter', 5), member(3)]);
    const subject = new Subject({ term: 3, log: [3], configuration, config: CONFIG });
    subject.ask(append([1, 3], [], { from: 3 }));
    expect(waitOf(subject)).toBeGreaterThanOrEqual(CONFIG.electionTimeoutMax);
  });

  it('after a dead leader', () => {
    const waits = [5, 4, 3, 2].map((leader) => {
      const subject = follower(leader, FIVE);
      subject.step({ type: 'PeerDown', id: leader });
      return waitOf(subject);
    });
    expect(waits).toEqual([103, 153, 203, 253]);
  });

  it.each([{ preVote: false }, { checkQuorum: false }])('only if others can object (%o)', (off) => {
    const drawn = waitOf(new Subject({ config: CONFIG }));
    for (const leader of [2, 3]) expect(waitOf(follower(leader, [1, 2, 3], off))).toBe(drawn);
  });

  it('only in the first attempt', () => {
    const subject = follower(3);
    const waits = Array.from({ length: 4 }, () => {
      expect(only(subject.wait(waitOf(subject)), 'PreVote')).toHaveLength(2);
      return waitOf(subject);
    });
    expect(new Set(waits).size).toBe(4);
  });
});

describe('when pre-votes cross', () => {
  const request = (lastLogIndex: number): LooseRpc => ({
    type: 'PreVote',
    term: 4,
    lastLogIndex,
    lastLogTerm: 3,
  });

  /** The role of member 1 after it has granted member 2's request, and member 2 its own. */
  function roleAfterCrossing(attempts: number, rivalsLastIndex: number): string {
    const subject = follower(3);
    for (let n = 0; n < attempts; n += 1) subject.wait(waitOf(subject));
    expect(only(subject.ask(request(rivalsLastIndex)), 'PreVoteReply')[0]!.voteGranted).toBe(true);
    subject.ask({ type: 'PreVoteReply', term: 4, voteGranted: true });
    return subject.raft.role;
  }

  it('the shorter log withdraws', () => {
    expect(roleAfterCrossing(1, 2)).toBe('follower');
  });

  it('of equal logs, the lower id goes on and the higher one withdraws', () => {
    expect(roleAfterCrossing(1, 1)).toBe('candidate');

    const raft = Raft.create({ id: 2, voters: [1, 2, 3], config: CONFIG, at: 0 });
    const at = raft.electionDeadline;
    raft.step({ type: 'Tick', at });
    expect(raft.role).toBe('pre-candidate');
    const rpc = {
      type: 'PreVote',
      from: 1,
      to: 2,
      term: 1,
      lastLogIndex: 0,
      lastLogTerm: 0,
    } as const;
    raft.step({ type: 'Receive', at, rpc });
    expect(raft.role).toBe('follower');
  });

  it('nobody withdraws for a rival whom it refuses', () => {
    const subject = follower(3);
    subject.wait(waitOf(subject));
    const [reply] = only(subject.ask({ ...request(2), term: 3 }), 'PreVoteReply');
    expect([reply!.voteGranted, subject.raft.role]).toEqual([false, 'pre-candidate']);
  });

  it('nobody withdraws who has won the pre-vote', () => {
    const subject = follower(3);
    subject.wait(waitOf(subject));
    subject.ask({ type: 'PreVoteReply', term: 4, voteGranted: true });
    const [reply] = only(subject.ask({ ...request(2), term: 5 }), 'PreVoteReply');
    expect([reply!.voteGranted, subject.raft.role]).toEqual([true, 'candidate']);
  });

  it('nobody withdraws who was ordered to campaign', () => {
    const subject = follower(3);
    subject.wait(CONFIG.electionTimeoutMin);
    subject.step({ type: 'Campaign' });
    const [reply] = only(subject.ask(request(2)), 'PreVoteReply');
    expect([reply!.voteGranted, subject.raft.role]).toEqual([true, 'pre-candidate']);
  });

  it('nobody withdraws in a later attempt', () => {
    expect(roleAfterCrossing(2, 2)).toBe('candidate');
  });
});
