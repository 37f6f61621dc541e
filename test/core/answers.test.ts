/**
 * Proves: every request gets one answer, in bounded time, that claims no more than the member
 * knows; and no queue grows without bound.
 */
import { describe, expect, it } from 'vitest';
import { append, only, Subject, snapshotAt } from './subject.ts';
import { voters } from './world.ts';

const forwarded = (id: number, term: number) =>
  ({ type: 'ForwardProposal', id, term, data: new Uint8Array(1), checksum: 0, hops: 1 }) as const;

describe('a forwarded command', () => {
  const deposed = (): Subject => {
    const subject = new Subject();
    subject.elect(2);
    subject.ask(forwarded(7, 1));
    subject.ask(append([1, 1], [], { term: 2, from: 3 }));
    return subject;
  };

  it('is not reported as rejected when a late copy reaches the former leader that appended it', () => {
    const subject = deposed();
    expect(subject.raft.log.lastIndex).toBe(2);
    expect(subject.ask(forwarded(7, 1)).messages).toEqual([]);
  });

  it('is appended once, in any order, if the driver has queued it', () => {
    const subject = new Subject();
    subject.elect(2);
    const isAppended = ([id, more]) => {
      const before = subject.raft.log.lastIndex;
      subject.ask({ ...forwarded(id, 1), ...more });
      return subject.raft.log.lastIndex > before;
    };
    const ofOtherBoot = 2 ** 50;
    const first = [
      [5],
      [9, { queued: [5, 7, 7, 9, 10, ofOtherBoot] }],
      [7, { from: 3 }],
      [10],
      [7],
      [ofOtherBoot],
    ];
    expect(first.map(isAppended)).toEqual(Array(6).fill(true));
    expect([[5], [7], [8], [9], [10, { queued: [10] }]].filter(isAppended)).toEqual([]);
  });

  it('is rejected by a former leader that never saw it', () => {
    const outcome = { outcome: 'rejected', code: 'NOT_LEADER', leader: 3 };
    expect(deposed().ask(forwarded(8, 1)).messages).toMatchObject([{ id: 8, outcome }]);
  });

  it('gets no answer from a member that may have led before its restart', () => {
    const subject = new Subject({ log: [1] });
    expect(subject.ask(forwarded(7, 1)).messages).toEqual([]);
  });
});

describe('a transfer of leadership', () => {
  const leading = (): Subject => {
    const subject = new Subject({ config: { transferTimeout: 60 } });
    subject.elect(2);
    subject.acknowledge(2, 1);
    subject.acknowledge(3, 1);
    return subject;
  };
  const vote = { type: 'RequestVote', lastLogIndex: 1, lastLogTerm: 1, transfer: true } as const;

  it("completes when the target leads, not when it gets the old leader's vote", () => {
    const subject = leading();
    subject.step({ type: 'TransferLeadership', id: 5, target: 2 });
    expect(subject.ask({ ...vote, term: 2 }).replies).toEqual([]);
    const heard = subject.ask(append([1, 1], [], { term: 2 }));
    expect(heard.replies).toMatchObject([{ id: 5, result: { outcome: 'transferred', to: 2 } }]);
  });

  it('names the member that leads instead, or times out', () => {
    const other = leading();
    other.step({ type: 'TransferLeadership', id: 5, target: 2 });
    other.ask({ ...vote, term: 2 });
    expect(other.ask(append([1, 1], [], { term: 3, from: 3 })).replies).toMatchObject([
      { id: 5, result: { outcome: 'rejected', code: 'NOT_LEADER', leader: 3 } },
    ]);
    const nobody = leading();
    nobody.step({ type: 'TransferLeadership', id: 5, target: 2 });
    nobody.ask({ ...vote, term: 2 });
    expect(nobody.raft.deadline).toBe(nobody.now + 60);
    expect(nobody.wait(60).replies).toMatchObject([
      { id: 5, result: { outcome: 'rejected', code: 'TRANSFER_TIMEOUT' } },
    ]);
  });

  it('is superseded by a later transfer, but not by an invalid one', () => {
    const subject = leading();
    subject.step({ type: 'TransferLeadership', id: 5, target: 2 });
    expect(subject.step({ type: 'TransferLeadership', id: 6, target: 9 }).replies).toMatchObject([
      { id: 6, result: { outcome: 'rejected', code: 'UNKNOWN_MEMBER' } },
    ]);
    const seen = subject.step({ type: 'TransferLeadership', id: 7, target: 3 });
    expect(seen.replies).toMatchObject([{ id: 5, result: { code: 'TRANSFERRING' } }]);
    expect(only(seen, 'TimeoutNow')).toMatchObject([{ to: 3 }]);
    // A transfer to the leader itself cancels the pending one.
    expect(subject.step({ type: 'TransferLeadership', id: 8, target: 1 }).replies).toMatchObject([
      { id: 7, result: { code: 'TRANSFERRING' } },
      { id: 8, result: { outcome: 'transferred', to: 1 } },
    ]);
    expect(subject.propose(9).persists).toHaveLength(1);
  });

  it('keeps a joint configuration in force until it has ended', () => {
    const subject = leading();
    const changes = [{ type: 'demote', id: 3 }] as const;
    subject.step({ type: 'ChangeMembership', id: 4, changes, mode: 'joint' });
    subject.persisted();
    subject.step({ type: 'TransferLeadership', id: 5, target: 2 });
    const committed = subject.acknowledge(2, 2);
    expect(only(committed, 'TimeoutNow')).toMatchObject([{ to: 2 }]);
    expect([subject.raft.commitIndex, subject.raft.log.lastIndex]).toEqual([2, 2]);
    expect(subject.wait(60).replies).toMatchObject([
      { id: 5, result: { code: 'TRANSFER_TIMEOUT' } },
    ]);
    subject.wait(30);
    expect(subject.raft.configuration.outgoing).toBe(null);
    expect(subject.acknowledge(2, 3).replies).toMatchObject([
      { id: 4, result: { outcome: 'committed', index: 3 } },
    ]);
  });
});

describe('a disk that stays full', () => {
  it('does not queue more messages as heartbeats arrive', () => {
    const subject = new Subject();
    const { persists } = subject.hear(append([0, 0], [1], { term: 1 }));
    subject.step({ type: 'PersistFailed', seq: persists[0]!.seq, code: 'NO_SPACE' });
    const held = () => (subject.raft.state() as { held: unknown[] }).held.length;
    for (let round = 2; round < 500; round += 1) {
      subject.now += 30;
      subject.hear({ ...append([1, 1], [], { term: 1 }), round });
      subject.hear({ ...append([5, 1], [], { term: 1 }), round });
      subject.hear({ type: 'ReadIndex', id: round });
    }
    expect(held()).toBeLessThan(5);
    // The remaining messages carry the same information as all of them would.
    const replies = only(subject.persisted(), 'AppendEntriesReply');
    expect(replies.find(({ success }) => success)).toMatchObject({ matchIndex: 1, round: 499 });
  });

  it('refuses a read that the member cannot forward', () => {
    const subject = new Subject({ config: { forwardProposals: true } });
    const { persists } = subject.hear(append([0, 0], [], { term: 1 }));
    expect(subject.step({ type: 'Read', id: 1, mode: 'readIndex' }).replies).toEqual([]);
    const full = subject.step({ type: 'PersistFailed', seq: persists[0]!.seq, code: 'NO_SPACE' });
    const refused = { outcome: 'rejected', code: 'NOT_READY' };
    expect(full.replies).toMatchObject([{ id: 1, result: refused }]);
    expect(subject.step({ type: 'Read', id: 2, mode: 'readIndex' }).replies).toMatchObject([
      { id: 2, result: refused },
    ]);
    expect(subject.propose(3).replies).toMatchObject([{ id: 3, result: refused }]);
  });

  it('answers each request that a leader had accepted with its known outcome', () => {
    const subject = new Subject();
    subject.elect(2);
    subject.acknowledge(2, 1);
    const { persists } = subject.propose(1);
    subject.propose(2);
    subject.step({ type: 'PersistFailed', seq: persists[0]!.seq, code: 'NO_SPACE' });
    const refused = { rejectedIndex: 0, conflictIndex: 0, conflictTerm: 0, promise: 0 };
    const holds = { success: true, matchIndex: 2, lastIndex: 2, round: 0, ...refused } as const;
    for (const from of [2, 3]) subject.hear({ type: 'AppendEntriesReply', from, ...holds });
    expect(subject.raft.commitIndex).toBe(2);
    subject.now += 200;
    expect(subject.step({ type: 'Tick' }).replies).toMatchObject([
      { id: 1, result: { outcome: 'committed', index: 2 } },
      { id: 2, result: { outcome: 'unknown', index: 3 } },
    ]);
  });
});

it('a leader without a majority eventually refuses a read, with or without CheckQuorum', () => {
  const subject = new Subject();
  subject.elect(2);
  subject.acknowledge(2, 1);
  subject.step({ type: 'Read', id: 1, mode: 'readIndex' });
  expect(subject.wait(190).replies).toEqual([]);
  expect(subject.wait(30).replies).toMatchObject([{ id: 1, result: { code: 'NO_LEADER' } }]);
  expect(subject.raft.role).toBe('leader');
});

it('a follower that has the snapshot gets entries at the next heartbeat, though its answer to the snapshot was lost', () => {
  const subject = new Subject({ snapshot: snapshotAt(5, 1), log: [1] });
  subject.elect(3);
  subject.acknowledge(3, 7);

  const refusal = {
    success: false,
    matchIndex: 0,
    rejectedIndex: 6,
    conflictIndex: 0,
    conflictTerm: 0,
  };
  const plain = { type: 'AppendEntriesReply', round: 0, promise: 0 } as const;
  const probed = subject.ask({ ...plain, ...refusal, lastIndex: 0 });
  expect(only(probed, 'InstallSnapshot')).toMatchObject([{ to: 2 }]);

  const beat = only(subject.wait(30), 'AppendEntries').find(({ to }) => to === 2)!;
  expect(beat).toMatchObject({ prevLogIndex: 5, prevLogTerm: 1, entries: [] });

  const accepted = {
    success: true,
    matchIndex: 5,
    rejectedIndex: 0,
    conflictIndex: 0,
    conflictTerm: 0,
  };
  const seen = subject.ask({ ...plain, ...accepted, round: beat.round, lastIndex: 5 });
  expect(only(seen, 'AppendEntries')[0]).toMatchObject({ to: 2, prevLogIndex: 5 });
  expect(only(seen, 'AppendEntries')[0]!.entries).toHaveLength(2);
});

const candidacy = {
  type: 'RequestVote',
  from: 3,
  term: 9,
  lastLogTerm: 1,
  transfer: false,
} as const;

it('a removed member that campaigns deposes no leader, even without PreVote and CheckQuorum', () => {
  const subject = new Subject();
  subject.elect(2);
  subject.acknowledge(2, 1);
  const changes = [{ type: 'remove', id: 3 }] as const;
  subject.step({ type: 'ChangeMembership', id: 1, changes, mode: 'single' });
  subject.persisted();
  subject.ask({ ...candidacy, lastLogIndex: 1 });
  expect([subject.raft.role, subject.raft.currentTerm]).toEqual(['leader', 1]);
  // A member with the whole log may be needed: the removal may still be overwritten.
  subject.ask({ ...candidacy, lastLogIndex: 2 });
  expect(subject.raft.currentTerm).toBe(9);
});

it('a member whose addition was overwritten deposes no leader, but one that is newer than the log may', () => {
  const subject = new Subject({ log: [1, 2], term: 2 });
  subject.hear(append([2, 2], [], { term: 2 }));
  subject.ask({ ...candidacy, from: 4, lastLogIndex: 2 });
  expect(subject.raft.currentTerm).toBe(2);
  subject.ask({ ...candidacy, from: 4, lastLogIndex: 3, lastLogTerm: 2 });
  expect(subject.raft.currentTerm).toBe(9);
});

describe('a member that receives a snapshot', () => {
  const snapshot = snapshotAt(9, 3, { size: 1000 });
  const chunk = (offset: number) => {
    const data = new Uint8Array(10);
    return { type: 'InstallSnapshot', snapshot, offset, length: 10, data, round: 1 } as const;
  };
  const receiving = () => {
    const subject = new Subject({ term: 3 });
    subject.hear(chunk(0));
    return subject;
  };
  const termAfter = (subject, changes = {}) => {
    subject.ask({ ...candidacy, lastLogIndex: 8, lastLogTerm: 2, ...changes });
    return subject.raft.currentTerm;
  };

  it('ignores a candidate that may have been removed, however long the transfer takes', () => {
    const subject = receiving();
    for (let offset = 10; offset <= 200; offset += 10) {
      subject.now += 50;
      subject.hear(chunk(offset));
    }
    expect(termAfter(subject)).toBe(3);
  });

  it("follows a candidate that has an entry of its leader's term, and a transfer", () => {
    expect(termAfter(receiving(), { lastLogTerm: 3 })).toBe(9);
    expect(termAfter(receiving(), { transfer: true })).toBe(9);
  });

  it('follows any candidate once its leader is silent', () => {
    const subject = receiving();
    subject.now += 100;
    expect(termAfter(subject)).toBe(9);
  });

  it('outlasts one lost chunk, but not a leader that only repeats it', () => {
    const terms = [150, 250].map((ms) => {
      const subject = receiving();
      subject.now += ms;
      subject.hear(chunk(0));
      return termAfter(subject);
    });
    expect(terms).toEqual([3, 9]);
  });
});

it('members without a leader accept the term of a removed member, so that a viable candidate does not stay in old terms', () => {
  const subject = new Subject({ configuration: { ...voters(1, 2), highestId: 3 }, log: [1, 1] });
  subject.hear(append([2, 1], [], { term: 1 }));
  subject.ask({ ...candidacy, lastLogIndex: 1 });
  expect(subject.raft.currentTerm).toBe(1);
  subject.now += 100;
  subject.ask({ ...candidacy, lastLogIndex: 1 });
  expect(subject.raft.currentTerm).toBe(9);
});
