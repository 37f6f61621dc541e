import type { Mutant } from '../mutant.ts';

export const replication: readonly Mutant[] = [
  {
    id: 'M5',
    title: 'an entry of an old term is committed by counting',
    file: 'packages/core/src/commit.ts',
    find: '  if (raft.log.termAt(index) !== raft.currentTerm) return;',
    replace: '  if (raft.currentTerm < 0) return;',
    expectedRule: 'S7',
    scenarios: ['paper/figure-8'],
    source: 'Raft paper, Figure 8 and section 5.4.2',
  },
  {
    id: 'M7',
    title: 'a leader counts its own entries before they are durable',
    file: 'packages/core/src/tracker.ts',
    find: "  if (measure === 'matchIndex') return raft.durableIndex;",
    replace: "  if (measure === 'matchIndex') return raft.log.lastIndex;",
    expectedRule: 'S6',
    scenarios: ['disks/slow-leader'],
    source:
      'dissertation, section 10.2.1: the leader may write in parallel, but counts itself only once its write is durable',
  },
  {
    id: 'M8',
    title: 'appends are acknowledged before they are durable',
    file: 'packages/core/src/replication.ts',
    find: 'if (message.matchIndex > raft.durableIndex) hold(raft, message);',
    replace: 'if (message.matchIndex < 0) hold(raft, message);',
    expectedRule: 'S11',
    scenarios: ['disks/torn-tails', 'disks/slow-leader'],
    source: 'Raft paper, Figure 2: respond after updating stable storage',
  },
  {
    id: 'M9',
    title: 'a conflicting entry is kept',
    file: 'packages/core/src/replication.ts',
    find: '    if (log.termAt(entry.index) !== entry.term) return position;',
    replace: '    if (entry.index < 0) return position;',
    expectedRule: 'S11',
    scenarios: ['replication/conflicting-tails', 'paper/figure-7'],
    source: 'Raft paper, Figure 2, AppendEntries 3',
  },
  {
    id: 'M10',
    title: 'the log is truncated even where it agrees',
    file: 'packages/core/src/replication.ts',
    find: '    if (log.termAt(entry.index) !== entry.term) return position;',
    replace: '    if (entry.index > 0) return position;',
    expectedRule: 'S11',
    scenarios: ['replication/bad-weather'],
    source: 'Raft paper, Figure 2, AppendEntries 3: only on conflict',
  },
  {
    id: 'M11',
    title: 'commitIndex follows leaderCommit past the last new entry',
    file: 'packages/core/src/replication.ts',
    find: '  advanceCommitIndex(raft, Math.min(leaderCommit, lastNewIndex));',
    replace:
      '  advanceCommitIndex(raft, Math.min(leaderCommit, Math.max(lastNewIndex, raft.log.lastIndex)));',
    expectedRule: 'S5',
    scenarios: ['replication/conflicting-tails', 'paper/figure-7'],
    source:
      "Raft paper, Figure 2, AppendEntries 5: min(leaderCommit, index of last new entry); MIT 6.824 students' guide to Raft (J. Gjengset, 2016)",
  },
  {
    id: 'M12',
    title: 'matchIndex survives from an earlier term as leader',
    file: 'packages/core/src/role.ts',
    find: '  raft.peers = [];\n',
    replace: '  if (raft.now < 0) raft.peers = [];\n',
    also: [
      {
        file: 'packages/core/src/role.ts',
        find: '  adoptPeers(raft);\n',
        replace:
          '  adoptPeers(raft);\n  for (const progress of raft.peers) { progress.becomeProbe(raft.log.lastIndex + 1); progress.lastContact = raft.now; }\n',
      },
    ],
    expectedRule: 'S6',
    scenarios: ['replication/leader-again'],
    source: 'Raft paper, Figure 2: nextIndex and matchIndex are reinitialized after election',
  },
  {
    id: 'STALE-LEADER',
    title: 'AppendEntries of an older term is accepted',
    file: 'packages/core/src/raft.ts',
    find: "      replication.refuseStaleAppend(raft, rpc);\n      break;\n    case 'InstallSnapshot':",
    replace:
      "      replication.handleAppendEntries(raft, rpc);\n      break;\n    case 'InstallSnapshot':",
    expectedRule: 'S13',
    scenarios: ['replication/letters-from-the-past'],
    source: 'Raft paper, Figure 2, AppendEntries 1: reply false if term < currentTerm',
  },
  {
    id: 'PREVIOUS',
    title: 'AppendEntries is accepted although the previous entry is missing or different',
    file: 'packages/core/src/replication.ts',
    find: '  if (rpc.prevLogIndex >= log.baseIndex) return log.termAt(rpc.prevLogIndex) === rpc.prevLogTerm;',
    replace: '  if (rpc.prevLogIndex >= log.baseIndex) return rpc.prevLogIndex <= log.lastIndex;',
    expectedRule: 'S3',
    scenarios: ['replication/conflicting-tails', 'paper/figure-7'],
    source: 'Raft paper, Figure 2, AppendEntries 2',
  },
  {
    id: 'WINDOW',
    title: 'entries lost from a pipeline are never resent',
    file: 'packages/core/src/replication.ts',
    find: "progress.state === 'snapshot' ? raft.log.baseIndex : progress.nextIndex - 1",
    replace:
      "progress.state === 'snapshot' ? raft.log.baseIndex : progress.state === 'probe' ? progress.nextIndex - 1 : progress.matchIndex",
    expectedRule: 'L2',
    scenarios: ['replication/narrow-pipes', 'replication/bad-weather'],
    source:
      'etcd-io/etcd: a full inflight window is only freed by acknowledgements, so heartbeat responses have to resume it (Progress, replicate state)',
  },
  {
    id: 'TAIL-DURABLE',
    title:
      'entries after an installed snapshot count as durable if the discarded log was longer',
    file: 'packages/core/src/snapshot.ts',
    find: '  capDurable(raft, raft.commitIndex);',
    replace: '  capDurable(raft, raft.log.lastIndex);',
    expectedRule: 'S11',
    scenarios: [],
    source: 'Raft paper, Figure 13: the entire log is discarded, and with it what was known of it',
  },
];
