import type { Planted } from '../mutant.ts';

/** A disabled rule, and a run in which it would have found a violation. */
export interface Blinding extends Planted {
  readonly golden: {
    readonly mutant: string;
    readonly rule: string;
    readonly scenario: string;
  };
}

const swarm = (mutant: string, rule: string): Blinding['golden'] => ({
  mutant,
  rule,
  scenario: 'swarm',
});

const PROPERTIES = 'sim/src/properties';

export const BLINDINGS: readonly Blinding[] = [
  {
    id: 'CHECK-S5',
    title: 'an entry other than the committed one may be applied',
    file: `${PROPERTIES}/s05-state-machine-safety.ts`,
    find: 'expected.entry.term === term) continue;',
    replace: 'expected.entry.term > 0) continue;',
    also: [
      {
        file: `${PROPERTIES}/s05-state-machine-safety.ts`,
        find: '    if (expected.entry.term === entry.term && isSame(expected.entry, entry)) return;',
        replace: '    if (isSame(expected.entry, expected.entry)) return;',
      },
    ],
    golden: { mutant: 'M11', rule: 'S5', scenario: 'replication/conflicting-tails' },
  },
  {
    id: 'CHECK-S6',
    title: 'a commit needs no quorum of disks',
    file: `${PROPERTIES}/s06-commit-is-durable.ts`,
    find: '    if (committing.durableOnQuorum) return;',
    replace: '    if (committing !== null) return;',
    golden: swarm('M6', 'S6'),
  },
  {
    id: 'CHECK-S7',
    title: 'the rule against commits of older terms is gone',
    file: `${PROPERTIES}/index.ts`,
    find: '  CommitOwnTerm,\n  ',
    replace: '  ',
    golden: swarm('M5', 'S7'),
  },
  {
    id: 'CHECK-S10',
    title: 'granted votes are not compared with the disk',
    file: `${PROPERTIES}/s10-one-durable-vote.ts`,
    find: 'durableVote === to) return null;',
    replace: 'durableVote >= 0) return null;',
    golden: swarm('M1', 'S10'),
  },
  {
    id: 'CHECK-S11',
    title: 'acknowledgements are not compared with the disk',
    file: `${PROPERTIES}/s11-acknowledged-is-durable.ts`,
    find: '    this.#checkDurable(step, message.to, matchIndex);\n',
    replace: '',
    golden: swarm('M8', 'S11'),
  },
  {
    id: 'CHECK-S12',
    title: 'the length of a log is not checked when a vote is granted',
    file: `${PROPERTIES}/s12-up-to-date-log.ts`,
    find: 'if (compareLogs(request, own) >= 0) return null;',
    replace: 'if (request.lastLogTerm >= own.lastTerm) return null;',
    golden: swarm('M4', 'S12'),
  },
  {
    id: 'CHECK-S13',
    title: 'state changes caused by a PreVote go unnoticed',
    file: `${PROPERTIES}/s13-disruption.ts`,
    find: '      if (effects.persist === null || isLeading) return;\n    }',
    replace: '    }\n    if (effects !== null || role !== shadow.role) return;',
    golden: swarm('M28', 'S13'),
  },
  {
    id: 'CHECK-S14',
    title: 'two changes of membership may be in flight',
    file: `${PROPERTIES}/s14-configuration-safety.ts`,
    find: 'if (previous.index > commit) {',
    replace: 'if (previous.index < 0) {',
    golden: swarm('M20', 'S14'),
  },
  {
    id: 'CHECK-S15',
    title: 'messages of members with amnesia may be accepted',
    file: `${PROPERTIES}/s15-only-voters-count.ts`,
    find: '    if (key === null || !this.#forged.has(key)) return;',
    replace: '    if (key === null || this.#forged.size > 0) return;',
    golden: {
      mutant: 'M32',
      rule: 'S15',
      scenario: 'membership/back-without-memory',
    },
  },
  {
    id: 'CHECK-S16',
    title: 'a read may miss what was acknowledged before it began',
    file: `${PROPERTIES}/s16-linearizable-reads.ts`,
    find: "    if (appliedIndex >= floor && (mode !== 'lease' || readIndex >= floor)) return;",
    replace: '    if (appliedIndex >= 0) return;',
    golden: {
      mutant: 'M27',
      rule: 'S16',
      scenario: 'reads/commit-unknown',
    },
  },
  {
    id: 'CHECK-S17',
    title: 'a read need not wait for its index',
    file: `${PROPERTIES}/s17-follower-reads.ts`,
    find: '    if (appliedIndex < readIndex) {',
    replace: '    if (appliedIndex < 0) {',
    golden: swarm('FOLLOWER-READ', 'S17'),
  },
  {
    id: 'CHECK-S18',
    title: 'a command of a session may run twice',
    file: `${PROPERTIES}/s18-exactly-once.ts`,
    find: '    if (executed !== undefined) {',
    replace: '    if (executed !== undefined && index < 0) {',
    golden: swarm('M17', 'S18'),
  },
  {
    id: 'CHECK-S19',
    title: 'a restored state is not compared with the replayed one',
    file: `${PROPERTIES}/s19-snapshot-equals-replay.ts`,
    find: '    if (expected.digest.hi === digest.hi && expected.digest.lo === digest.lo) return;',
    replace: '    if (expected.digest.hi >= 0) return;',
    also: [
      {
        file: 'sim/src/raft/backup.ts',
        find: 'hexOf(hi) + hexOf(lo) === stateDigest;',
        replace: 'hexOf(hi) + hexOf(lo) === stateDigest || hi >= 0;',
      },
    ],
    golden: swarm('M16', 'S19'),
  },
  {
    id: 'CHECK-S20',
    title: 'states at one index are not compared',
    file: `${PROPERTIES}/s20-equal-states.ts`,
    find: '    if (expected.digest.hi === digest.hi && expected.digest.lo === digest.lo) return;',
    replace: '    if (expected.digest.hi >= 0) return;',
    golden: swarm('OWN-CLOCK', 'S20'),
  },
];
