/**
 * Proves: after a report that the leader's process is down, followers campaign within about a
 * heartbeat and accept each other's requests. The report may be false: the leader's next message
 * cancels it, a majority that still hears the leader refuses, and it never overrides a lease.
 */
import { describe, expect, it } from 'vitest';
import { append, type LooseRpc, only, Subject } from './subject.ts';

const MODERN = { preVote: true, checkQuorum: true } as const;

/** A follower in term 3 that has just heard from its leader, member 2. */
function follower(config: object = {}): Subject {
  const subject = new Subject({ term: 3, log: [3], config: { ...MODERN, ...config } });
  subject.ask(append([1, 3], []));
  expect(subject.raft.leader).toBe(2);
  return subject;
}

const preVote: LooseRpc = {
  type: 'PreVote',
  from: 3,
  term: 4,
  lastLogIndex: 1,
  lastLogTerm: 3,
};

function consents(subject: Subject): boolean {
  return only(subject.hear(preVote), 'PreVoteReply')[0]!.voteGranted;
}

describe('a report that the leader is down', () => {
  it('makes a follower campaign within two heartbeats instead of an election timeout, but not at once', () => {
    const subject = follower();
    expect(subject.raft.deadline - subject.now).toBe(100);
    subject.step({ type: 'PeerDown', id: 2 });
    const wait = subject.raft.deadline - subject.now;
    expect(wait).toBeGreaterThanOrEqual(15);
    expect(wait).toBeLessThanOrEqual(60);
    const seen = subject.wait(wait);
    expect(only(seen, 'PreVote').map(({ to }) => to)).toEqual([2, 3]);
  });

  it('is the reason that the follower gives for its campaign', () => {
    const reasonOf = (subject: Subject) => {
      subject.wait(subject.raft.deadline - subject.now);
      return subject.raft.status().reason;
    };
    const told = follower();
    told.step({ type: 'PeerDown', id: 2 });

    expect(reasonOf(told)).toBe('the leader seems down');
    expect(reasonOf(follower())).toBe('the election timeout elapsed');
  });

  it('lets a follower grant a pre-vote to another member', () => {
    const subject = follower();
    expect(consents(subject)).toBe(false);
    subject.step({ type: 'PeerDown', id: 2 });
    expect(consents(subject)).toBe(true);
  });

  it('never postpones a deadline', () => {
    const subject = follower();
    subject.now += 95;
    const { deadline } = subject.raft;
    subject.step({ type: 'PeerDown', id: 2 });
    expect(subject.raft.deadline).toBeLessThanOrEqual(deadline);
  });

  it('is cancelled by the next message from the leader', () => {
    const subject = follower();
    subject.step({ type: 'PeerDown', id: 2 });
    subject.ask(append([1, 3], []));
    expect(subject.raft.deadline - subject.now).toBe(100);
    expect(consents(subject)).toBe(false);
  });

  it.each([
    ['about somebody else', {}, 3],
    ['where leases rest on silence', { leaseReads: true }, 2],
    ['without PreVote, when nobody could object', { preVote: false }, 2],
  ])('changes nothing %s', (_when, config, id) => {
    const subject = follower(config);
    const before = subject.raft.digest();
    subject.step({ type: 'PeerDown', id });
    expect(subject.raft.digest()).toEqual(before);
  });

  it('changes nothing at the leader itself', () => {
    const subject = new Subject({ term: 3, voters: [1], config: MODERN });
    subject.wait(100);
    subject.persisted();
    expect(subject.raft.role).toBe('leader');
    const before = subject.raft.digest();
    subject.step({ type: 'PeerDown', id: 1 });
    expect(subject.raft.digest()).toEqual(before);
  });
});

it('a sole voter campaigns at its start, as soon as any earlier lease promise has expired', () => {
  const alone = new Subject({ voters: [1] });
  alone.wait(0);
  expect(alone.raft.role).toBe('leader');
  const bound = new Subject({ voters: [1], config: { leaseReads: true } });
  bound.wait(0);
  expect(bound.raft.role).toBe('follower');
  bound.wait(100);
  expect(bound.raft.role).toBe('leader');
});
