/**
 * Tests Raft on slow links, where a follower sends receipts to tell its leader that a large message
 * is still arriving. Proves that a partly received message prevents election timeouts, that
 * receipts determine how much the leader sends at once, and that neither of the two acknowledges
 * entries or confirms a read.
 */

import { describe, expect, it } from 'vitest';
import { append, only, Subject, snapshotAt } from './subject.ts';

const RATE = 100;
const arriving = (subject, from = 2, rate = RATE) => subject.step({ type: 'Arriving', from, rate });
const receipt = (subject, rest = {}) => subject.hear({ type: 'Receipt', rate: RATE, ...rest });

function follower(config = {}) {
  const subject = new Subject({
    term: 3,
    log: [3],
    config: { preVote: true, checkQuorum: true, ...config },
  });
  subject.ask(append([1, 3], []));
  return subject;
}

/** A leader of two voters, whose follower has its first entry. */
function leader(config = {}, start = {}) {
  const subject = new Subject({
    voters: [1, 2],
    config: { checkQuorum: true, ...config },
    ...start,
  });
  subject.elect(2);
  subject.acknowledge(2, subject.raft.log.lastIndex);
  return subject;
}

/**
 * Lets `ms` pass in steps of 20, calls `action` after each, and returns all messages and replies.
 */
function during(subject, ms, action) {
  const seen = { messages: [], replies: [] };
  for (let passed = 0; passed < ms; passed += 20) {
    for (const { messages, replies } of [subject.wait(20), action()]) {
      seen.messages.push(...messages);
      seen.replies.push(...replies);
    }
  }
  return seen;
}

describe('a follower', () => {
  it("stays with its leader while the leader's bytes arrive, and sends receipts", () => {
    const subject = follower();
    const { messages } = during(subject, 1000, () => arriving(subject));
    expect(messages).toEqual(
      Array(50).fill({ type: 'Receipt', from: 1, to: 2, term: 3, rate: RATE }),
    );
    const asked = subject.hear({
      type: 'PreVote',
      from: 3,
      term: 4,
      lastLogIndex: 1,
      lastLogTerm: 3,
    });
    expect(asked.messages).toMatchObject([{ voteGranted: false }]);
  });

  it.each([
    ['come from another member', 3, RATE, 5],
    ['only trickle', 2, 15, 0],
  ])('starts an election on time if the arriving bytes %s', (_, from, rate, receipts) => {
    const subject = follower();
    const seen = during(subject, 100, () => arriving(subject, from, rate));
    expect(subject.raft.role).toBe('pre-candidate');
    expect(only(seen, 'Receipt')).toHaveLength(receipts);
  });

  it.each([
    [3, 'follower', 2],
    [2, 'pre-candidate', 0],
  ])(
    'when a stalled message from the leader of term %i resumes, becomes a %s',
    (ledTerm, role, leader) => {
      const subject = follower();
      subject.wait(100);
      subject.step({ type: 'Arriving', from: 2, rate: RATE, ledTerm });
      expect([subject.raft.role, subject.raft.leader]).toEqual([role, leader]);
    },
  );

  it('starts an election if its leader is reported down, even while bytes from it still arrive', () => {
    const subject = follower();
    subject.step({ type: 'PeerDown', id: 2 });
    during(subject, 60, () => arriving(subject));
    expect(subject.raft.role).toBe('pre-candidate');
  });

  it.each([
    ['receipts', receipt],
    ["the leader's bytes", arriving],
  ])('waits for a large forwarded command during %s, but not for ever', (_, signOfLife) => {
    const subject = follower({ forwardProposals: true });
    const alive = () => {
      subject.hear(append([1, 3], []));
      return signOfLife(subject);
    };
    subject.propose(1, 'small');
    subject.propose(2, 'x'.repeat(16_000));
    const ended = (ms) => during(subject, ms, alive).replies.map(({ id }) => id);
    expect(ended(200)).toEqual([1]);
    expect(ended(1980)).toEqual([]);
    expect(ended(20)).toEqual([2]);
  });

  it('times out a large forwarded command as usual if its transfer makes no progress', () => {
    const subject = follower({ forwardProposals: true });
    subject.propose(1, 'x'.repeat(16_000));
    const { replies } = during(subject, 200, () => {
      receipt(subject, { from: 3 });
      return subject.hear(append([1, 3], []));
    });
    expect(replies).toMatchObject([{ id: 1, result: { outcome: 'unknown' } }]);
  });
});

describe('a leader', () => {
  it.each([
    ['receipts', 'leader', receipt],
    ["a follower's bytes", 'leader', arriving],
    ['receipts of an older term', 'follower', (subject) => receipt(subject, { term: 0 })],
    ['receipts of a stranger', 'follower', (subject) => receipt(subject, { from: 9 })],
  ])('that gets only %s ends as a %s', (_, role, signOfLife) => {
    const subject = leader();
    during(subject, 160, () => signOfLife(subject));
    expect(subject.raft.role).toBe(role);
  });

  it('does not commit entries or serve reads on the strength of receipts', () => {
    const subject = leader({ leaseReads: true });
    const { commitIndex } = subject.raft;
    subject.propose(1);
    during(subject, 120, () => receipt(subject));
    const early = [
      ...subject.step({ type: 'Read', id: 2, mode: 'lease' }).replies,
      ...subject.step({ type: 'Read', id: 3, mode: 'readIndex' }).replies,
      ...during(subject, 60, () => receipt(subject)).replies,
    ];
    expect(early).toEqual([]);
    expect(subject.raft.commitIndex).toBe(commitIndex);
  });

  it('resends a snapshot chunk only after receipts for it have stopped arriving', () => {
    const subject = new Subject({ voters: [1, 2, 3], term: 1, snapshot: snapshotAt(5, 1) });
    subject.elect(3);
    const refusal = {
      success: false,
      matchIndex: 0,
      rejectedIndex: 5,
      conflictIndex: 0,
      conflictTerm: 0,
      promise: 0,
    };
    const sent = subject.hear({ type: 'AppendEntriesReply', ...refusal, round: 0, lastIndex: 0 });
    expect(only(sent, 'InstallSnapshot')).toHaveLength(1);
    expect(
      only(
        during(subject, 400, () => receipt(subject)),
        'InstallSnapshot',
      ),
    ).toEqual([]);
    expect(only(subject.wait(100), 'InstallSnapshot')).toHaveLength(1);
  });

  it('sends only heartbeats to a follower that lags far behind in confirming reads', () => {
    const subject = new Subject();
    subject.elect(2);
    const answer = (from, round) =>
      subject.hear({
        type: 'AppendEntriesReply',
        from,
        success: true,
        matchIndex: 1,
        rejectedIndex: 0,
        conflictIndex: 0,
        conflictTerm: 0,
        round,
        lastIndex: 1,
        promise: 0,
      });
    const receiversOf = (seen) => only(seen, 'AppendEntries').map(({ to }) => to);
    const read = (id) => {
      const seen = subject.step({ type: 'Read', id, mode: 'readIndex' });
      expect(answer(2, seen.messages[0].round).replies).toMatchObject([{ id }]);
      return receiversOf(seen);
    };
    subject.wait(30);
    for (const from of [2, 3]) answer(from, 1);
    const toSlow = Array.from({ length: 1500 }, (_, n) => read(n + 1)).filter((to) =>
      to.includes(3),
    );
    expect(toSlow).toHaveLength(1024);

    const heartbeat = subject.wait(30);
    expect(receiversOf(heartbeat)).toEqual([2, 3]);
    answer(3, heartbeat.messages[0].round);
    expect(read(2000)).toEqual([2, 3]);
  });

  const proposeMany = (subject, count) => {
    const data = new Uint8Array(900);
    const proposals = Array.from({ length: count }, (_, n) => ({ id: n + 1, data }));
    return subject.step({ type: 'Propose', proposals });
  };
  const batchesOf = (seen) => only(seen, 'AppendEntries').map(({ entries }) => entries.length);

  it('shrinks batches and the window to fit a slow link, and lets both grow again', () => {
    expect(batchesOf(proposeMany(leader(), 100))).toEqual([100]);
    // With three voters, the leader accepts all proposals although one link is slow. It may still
    // reach a majority quickly through the other follower.
    const subject = leader({}, { voters: [1, 2, 3] });
    receipt(subject);
    expect(batchesOf(proposeMany(subject, 100))).toEqual([3, 3, 3, 3]);
    expect(batchesOf(subject.acknowledge(2, 1 + 6))).toEqual([3, 3]);
    expect(batchesOf(subject.acknowledge(2, 1 + 18))).toEqual([6, 6, 6, 6]);
  });

  it('does not resend its first entries to a follower that answers a later heartbeat first', () => {
    const subject = new Subject({ voters: [1, 2], log: [1] });
    expect(batchesOf(subject.elect(2))).toEqual([1]);
    receipt(subject);
    expect(batchesOf(subject.acknowledge(2, 1))).toEqual([]);
    expect(subject.raft.status().followers).toMatchObject([
      { state: 'replicate', nextIndex: 3, inflightMessages: 1 },
    ]);
  });
});
