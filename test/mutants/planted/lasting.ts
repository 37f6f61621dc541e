/** Bugs by which a temporary state lasts, while everything else works. */
import type { Mutant } from '../mutant.ts';

export const lasting: readonly Mutant[] = [
  {
    id: 'REFUSED-CHUNK-AWAITED',
    title: 'a follower keeps waiting for the write of a chunk that its store has refused',
    file: 'packages/core/src/snapshot.ts',
    find: "    raft.incoming = null;\n    if (raft.leader !== 0 && raft.role === 'follower') sendOffset",
    replace: "    if (raft.leader !== 0 && raft.role === 'follower') sendOffset",
    expectedRule: 'L10',
    scenarios: ['snapshots/refused-chunk'],
    source: 'a failure ends only one side of a transfer',
  },
  {
    id: 'EMPTY-LOG-SENDS-NOTHING',
    title: 'a leader whose whole log is compacted sends no snapshot until the next write',
    file: 'packages/core/src/replication.ts',
    find: 'else startSnapshot(raft, progress);',
    replace: 'else if (raft.log.lastIndex > raft.log.baseIndex) startSnapshot(raft, progress);',
    expectedRule: 'L10',
    scenarios: ['snapshots/return-in-silence'],
    source: 'the next write hides that a follower is not served',
  },
  {
    id: 'PRE-VOTE-POSTPONES',
    title: 'granting a pre-vote restarts the election timeout',
    file: 'packages/core/src/election.ts',
    find: '  if (voteGranted && shouldWithdrawFor(raft, rpc)) {',
    replace:
      "  if (voteGranted && raft.role === 'follower') waitForElection(raft);\n  if (voteGranted && shouldWithdrawFor(raft, rpc)) {",
    expectedRule: 'L10',
    scenarios: ['elections/deaf-candidate'],
    source: 'dissertation, section 9.6: a pre-vote changes nothing at the voter',
  },
  {
    id: 'INTRODUCTIONS-END',
    title: 'an initial member stops introducing itself after a second',
    file: 'packages/replica/src/membership/bootstrap.ts',
    find: '    this.#dueAt = at + this.#retryInterval;',
    replace: '    this.#dueAt = at < 1000 ? at + this.#retryInterval : Infinity;',
    expectedRule: 'L10',
    scenarios: ['membership/late-initial-member'],
    source: 'a retry gives up before its peer has started',
  },
  {
    id: 'READ-INDEX-ASKED-ONCE',
    title: 'a follower never repeats a lost request for a read index, and later reads wait for it',
    file: 'packages/core/src/read.ts',
    find: '  raft.readRetryAt = raft.now + raft.config.electionTimeoutMin;',
    replace: '  raft.readRetryAt = raft.now + Infinity;',
    expectedRule: 'L10',
    scenarios: ['reads/lost-read-index'],
    source: 'TiKV, pull request 6348: retry pending read index requests',
  },
];
