/**
 * Tests quorum intersection, and proves that the membership rules (S14, S15) each catch a
 * hand-written violation and accept the closest legal case.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RULES } from '../../../sim/src/index.ts';
import { isQuorum, quorumsIntersect } from '../../../sim/src/properties/quorum.ts';
import { appended, change, configuration, entry, FakeCluster, voted } from './fake-cluster.ts';
import { expectViolation } from './violates.ts';

/** These leaders append configurations that nobody has asked for (S23), and have no timers. */
const WITHOUT_REQUESTS = RULES.map(({ definition }) => definition.id).filter(
  (id) => !['S23', 'S26', 'S27'].includes(id),
);

describe('quorums', () => {
  it('of configurations one single-server change apart always intersect; two changes apart they need not', () => {
    const three = configuration([1, 2, 3]);
    expect(quorumsIntersect(three, configuration([1, 2, 3, 4]))).toBe(true);
    expect(quorumsIntersect(three, configuration([1, 2]))).toBe(true);
    expect(quorumsIntersect(three, configuration([1, 2, 3, 4, 5]))).toBe(false);
    expect(quorumsIntersect(three, configuration([4, 5], { outgoing: [1, 2, 3] }))).toBe(true);
    expect(
      quorumsIntersect(configuration([4, 5], { outgoing: [1, 2, 3] }), configuration([4, 5])),
    ).toBe(true);
  });

  it('are compared for any number of voters', () => {
    const upTo = (last: number) => Array.from({ length: last }, (_, place) => place + 1);
    const many = configuration(upTo(41));
    expect(quorumsIntersect(many, configuration(upTo(42)))).toBe(true);
    expect(quorumsIntersect(many, configuration(upTo(43)))).toBe(false);
    expect(quorumsIntersect(many, configuration([50, 51], { outgoing: upTo(41) }))).toBe(true);
  });

  it('intersect exactly if no set of members is a quorum of one while the rest is a quorum of the other', async () => {
    const ids = fc.uniqueArray(fc.integer({ min: 1, max: 7 }), { minLength: 1 });
    const any = fc
      .tuple(ids, fc.option(ids, { freq: 2 }))
      .map(([voters, outgoing]) => configuration(voters, outgoing === null ? {} : { outgoing }));
    const sets = Array.from({ length: 256 }, (_, bits) => (id: number) => (bits & (1 << id)) > 0);
    await fc.assert(
      fc.property(any, any, (one, other) => {
        const splits = sets.some((has) => isQuorum(one, has) && isQuorum(other, (id) => !has(id)));
        expect(quorumsIntersect(one, other)).toBe(!splits);
      }),
      { numRuns: 300 },
    );
  });

  it('agree with brute-force counting, for every joint configuration and set of members', async () => {
    const ids = fc.uniqueArray(fc.integer({ min: 1, max: 6 }), { minLength: 1 });
    await fc.assert(
      fc.property(ids, fc.option(ids), ids, (voters, outgoing, set) => {
        const joint = configuration(voters, outgoing === null ? {} : { outgoing });
        const enough = (half: number[]): boolean =>
          half.filter((id) => set.includes(id)).length >= Math.floor(half.length / 2) + 1;
        const expected = enough(voters) && (outgoing === null || enough(outgoing));
        expect(isQuorum(joint, (id) => set.includes(id))).toBe(expected);
      }),
    );
  });
});

/** n1 leads term 1, its no-op committed. */
function leading(only?: string[], voters = 3, learners = 0): FakeCluster {
  const cluster = new FakeCluster({ voters, learners, ...(only && { only }) });
  cluster.elect(1, 1);
  cluster.settle(1);
  return cluster;
}

describe('S14 configuration safety', () => {
  it('accepts a single change, a joint one and its end, one after another', () => {
    const cluster = leading(WITHOUT_REQUESTS);
    const add = configuration([1, 2, 3, 4]);
    const joint = configuration([1, 5, 6], { outgoing: [1, 2, 3, 4] });
    for (let more = 0; more < 3; more += 1) cluster.spawn().stepDurably({ term: 1 });
    for (const [index, to] of [add, joint, configuration([1, 5, 6])].entries()) {
      cluster.member(1).stepDurably({ write: { entries: [change(2 + index, 1, to)] } });
      cluster.settle(1, [1, 2, 3, 4, 5, 6]);
    }
    expect(cluster.rulebook.checks().S14).toBe(3);
  });

  it('catches a second change in flight', () => {
    const cluster = leading(['S14']);
    const first = change(2, 1, configuration([1, 2, 3, 4]));
    cluster.member(1).stepDurably({ write: { entries: [first] } });
    expectViolation('S14', 'while the configuration at 2 is uncommitted', () => {
      cluster.member(1).step({ write: { entries: [change(3, 1, configuration([1, 2, 3]))] } });
    });
  });

  it('catches a step of two servers at once', () => {
    expectViolation('S14', 'whose quorums do not all overlap', () => {
      const two = change(2, 1, configuration([1, 2, 3, 4, 5]));
      leading(['S14'])
        .member(1)
        .step({ write: { entries: [two] } });
    });
  });

  it('catches the 2015 bug: a single-server change before a commit in the current term', () => {
    const cluster = leading(['S14']);
    cluster.elect(2, 2);
    const add = { write: { entries: [change(3, 2, configuration([1, 2, 3, 4]))] } };
    expectViolation('S14', 'before it committed an entry of its own term', () => {
      cluster.member(2).step(add);
    });
    const patient = leading(['S14']);
    patient.elect(2, 2);
    patient.settle(2);
    patient.member(2).step(add);
  });

  it('lets a leader bind an incarnation before its first commit, since that adds no voter', () => {
    const cluster = leading(['S14']);
    cluster.elect(2, 2);
    cluster.member(2).step({ write: { entries: [change(3, 2, configuration([1, 2, 3]))] } });
    expect(cluster.rulebook.checks().S14).toBe(0);
  });

  it('catches a member that acts under an older configuration than its log has', () => {
    const cluster = leading(['S14']);
    const entries = [change(2, 1, configuration([1, 2, 3, 4]))];
    expectViolation(
      'S14',
      'acts under the configuration of index 0, but the latest configuration in its log is at 2',
      () => {
        cluster.member(2).step({ write: { entries }, configurationIndex: 0 });
      },
    );
  });
});

describe('S14 compares the contents of configurations', () => {
  const joint = configuration([1, 4, 5], { outgoing: [1, 2, 3] });
  const half = configuration([1, 4, 5]);

  it('catches a member that knows half of its joint configuration, in a step or after a restart', () => {
    const cluster = leading(['S14']);
    const member = cluster.member(2);
    member.stepDurably({ write: { entries: [change(2, 1, joint)] } });
    member.reads = () => half;
    const what = 'believes that the configuration at 2 is {n1, n4, n5}, but it is';
    expectViolation('S14', what, () => member.step({ write: { entries: [entry(3, 1)] } }));
    const restarted = leading(['S14']).member(2);
    restarted.stepDurably({ write: { entries: [change(2, 1, joint)] } });
    restarted.crash();
    restarted.reads = () => half;
    expectViolation('S14', what, () => restarted.boot());
  });
});

describe('S15 only voters count', () => {
  it('catches a commit that counts a learner, and attributes it to this rule', () => {
    const cluster = leading(undefined, 3, 1);
    cluster.append(1, 1);
    cluster.replicate(cluster.member(1).raft.log.entries, [4]);
    expectViolation(
      'S15',
      'n1 committed 2@1 counting n4, who may not vote in {n1, n2, n3} + n4',
      () => {
        cluster.member(1).step({ commit: 2 });
      },
    );
  });

  it('attributes a commit on a false acknowledgement of a voter to S6, though a learner has the entry', () => {
    const cluster = leading(undefined, 3, 1);
    cluster.append(1, 1);
    cluster.replicate(cluster.member(1).raft.log.entries, [4]);
    const late = appended({ from: 2, to: 1, term: 1, matchIndex: 2 });
    expectViolation(
      'S6',
      "counted these answers, although they were untrue: n2's acknowledgement up to 2 of term 1",
      () => {
        cluster.member(1).receive(late, { commit: 2 });
      },
    );
  });

  it('catches a removed leader that counts itself', () => {
    const cluster = leading(['S15']);
    cluster.member(1).stepDurably({ write: { entries: [change(2, 1, configuration([2, 3]))] } });
    cluster.replicate(cluster.member(1).raft.log.entries.slice(1), [2]);
    expectViolation('S15', 'counting n1, who may not vote in {n2, n3}', () => {
      cluster.member(1).step({ commit: 2 });
    });
  });

  it('catches an election won with the vote of a learner', () => {
    const cluster = leading(['S1', 'S15'], 3, 1);
    expectViolation('S15', 'counting the votes of n4', () => cluster.elect(2, 2, [2, 4]));
  });

  it('accepts a removed leader that replicates its own removal without counting itself', () => {
    const cluster = leading(WITHOUT_REQUESTS);
    cluster.member(1).stepDurably({ write: { entries: [change(2, 1, configuration([2, 3]))] } });
    cluster.settle(1);
    expect(cluster.rulebook.checks().S15).toBe(1);
  });

  it('catches a leader that accepts late responses from a removed member', () => {
    const cluster = leading(['S15']);
    cluster.member(1).stepDurably({ write: { entries: [change(2, 1, configuration([1, 2]))] } });
    const late = (from: number) => appended({ from, to: 1, term: 5, success: false });
    expectViolation(
      'S15',
      'n1 handled AppendEntriesReply in term 5 from n3, which is not in the configuration {n1, n2}',
      () => {
        cluster.member(1).receive(late(3), { term: 5, role: 'follower' });
      },
    );
    cluster.member(1).receive(late(2), { term: 6, role: 'follower' });
  });

  it('catches a peer that accepts messages from a member with a lost disk, but not one that ignores them', () => {
    const cluster = leading(['S15']);
    const wiped = cluster.member(3);
    wiped.crash();
    cluster.rulebook.onWipe(wiped.view);
    wiped.boot({ incarnation: 'another', hardState: { term: 0, votedFor: 0 }, entries: [] });
    const vote = voted({ from: 3, to: 2, term: 9 });
    wiped.stepDurably({ term: 9, vote: 2, send: [vote] });
    cluster.member(1).receive(voted({ from: 2, to: 1, term: 9 }));
    expect(cluster.rulebook.checks().S15).toBe(1);
    expectViolation(
      'S15',
      'n2 handled RequestVoteReply in term 9 from n3, although that sender has lost its disk',
      () => {
        cluster.member(2).receive(vote);
      },
    );
  });

  it('accepts a vote that was sent before the disk was lost', () => {
    const cluster = new FakeCluster({ only: ['S15'] });
    const voter = cluster.member(3);
    const vote = voted({ from: 3, to: 2, term: 9 });
    voter.stepDurably({ term: 9, vote: 2 });
    voter.step({ send: [vote] });
    voter.crash();
    cluster.rulebook.onWipe(voter.view);
    voter.boot({ incarnation: 'another', hardState: { term: 0, votedFor: 0 }, entries: [] });
    voter.step({ term: 9, send: [vote, appended({ from: 3, to: 2, term: 9, success: false })] });
    cluster.member(2).receive(vote);
  });

  it('exempts a member with a lost disk from all other rules', () => {
    const cluster = leading();
    const wiped = cluster.member(3);
    wiped.crash();
    cluster.rulebook.onWipe(wiped.view);
    wiped.boot({ incarnation: 'another', hardState: { term: 0, votedFor: 0 }, entries: [] });
    wiped.step({ role: 'leader', term: 1, write: { entries: [entry(1, 1, 'fresh start')] } });
  });
});
