/** Bugs that need one of the situations of sim/src/scenario/situations.ts, or several watches. */
import type { Mutant } from '../mutant.ts';

export const situations: readonly Mutant[] = [
  {
    id: 'WATCH-LENGTH',
    title: 'the end of a watch silences another one whose prefix has the same length',
    file: 'packages/kv/src/keyspace/watchers.ts',
    find: '    if (left > 0) lengths.set(prefix.length, left);',
    replace: '    if (left > 1) lengths.set(prefix.length, left);',
    expectedRule: 'S28',
    scenarios: [],
    source: 'watchers share an index, and a count in it is off by one',
  },
  {
    id: 'WATCH-NEIGHBOUR',
    title: 'the end of a watch silences the other watches of its connection',
    file: 'packages/replica/src/client-watches.ts',
    find: '    this.#open.get(requestId)?.cancel();',
    replace:
      '    if (this.#open.has(requestId)) for (const one of this.#open.values()) one.cancel();',
    expectedRule: 'S23',
    scenarios: [],
    source: 'watches share a stream, and a silent one looks like one without changes',
  },
  {
    id: 'LATE-ANSWER',
    title: 'a client ignores a slow answer once it has asked another member too',
    file: 'packages/client/src/engine/replies.ts',
    find: "    else if (reply.type === 'Ok') {",
    replace: "    else if (reply.type === 'Ok' && (isLatest || unit.kind === 'probe')) {",
    also: [
      {
        file: 'packages/client/src/engine/replies.ts',
        find: '    else if (!isLatest) return;',
        replace: "    else if (!isLatest || reply.type === 'Ok') return;",
      },
    ],
    expectedRule: 'S25',
    scenarios: [],
    source: 'docs/reference/api.md: a silent member may be slow, so its late answer counts',
  },
  {
    id: 'TTL-RENEWED',
    title: 'a new leader counts time from the last entry, so each election prolongs every ttl',
    file: 'packages/replica/src/loop.ts',
    find: '        tasks.incarnations.reconsider();',
    replace:
      '        if (member.isLeader && member.raft.commitIndex < member.raft.log.lastIndex) {\n' +
      "          if (event.type === 'BecameRole') member.state.time.follow(0, member.now);\n" +
      '        }\n        tasks.incarnations.reconsider();',
    expectedRule: 'S24',
    scenarios: [],
    source: 'docs/key-value/key-value.md: a change of leader adds only the time without a leader',
  },
  {
    id: 'EXPIRY-EACH-SECOND',
    title: 'in a quiet cluster keys expire only with the entry of each second',
    file: 'packages/replica/src/sessions/tick-entries.ts',
    find: 'Math.min(ofSessions, ofMachine, checkpoint)',
    replace: 'Math.min(ofSessions, checkpoint)',
    expectedRule: 'S23',
    scenarios: [],
    source: 'docs/key-value/key-value.md: a key is gone after its ttl, a heartbeat and a commit',
  },
  {
    id: 'UPDATE-PROMOTES',
    title: 'an update of a demoted member lets autoPromote make it a voter again',
    file: 'packages/core/src/configuration.ts',
    find: '{ role: known.role, demoted: known.demoted }',
    replace: '{ role: known.role, demoted: change.member.demoted }',
    expectedRule: 'S23',
    scenarios: [],
    source: 'docs/reference/api.md: an update changes addresses, name and priority, never the role',
  },
  {
    id: 'LOCK-AT-LIMIT',
    title: 'at the limit of the state a lock cannot be renewed',
    file: 'packages/kv/src/commands/growth.ts',
    find: 'commands.every(neverGrows);',
    replace: "commands.every((one) => neverGrows(one) && one[0] !== 'expire');",
    expectedRule: 'S27',
    scenarios: ['commands'],
    source: 'docs/operating/deployment.md: reads, deletions and expiry changes still work',
  },
  {
    id: 'TRANSACTION-AT-LIMIT',
    title: 'a transaction passes the limit of the state if one of its commands adds nothing',
    file: 'packages/kv/src/commands/growth.ts',
    find: 'Array.isArray(commands) && commands.every',
    replace: 'Array.isArray(commands) && commands.some',
    expectedRule: 'S22',
    scenarios: [],
    source: 'a quota that looks only at a part of a transaction',
  },
  {
    id: 'READ-RETRIED',
    title: 'a repeated request for a read index also stands for the reads that came since',
    file: 'packages/core/src/read.ts',
    find: '  if (raft.forwardedReads.at(-1)?.request === 0) sendWaitingReads(raft);',
    replace:
      '  raft.forwardedReads = raft.forwardedReads.map((one) => ({ ...one, request: raft.readRequest }));\n' +
      '  if (raft.forwardedReads.at(-1)?.request === 0) sendWaitingReads(raft);',
    expectedRule: 'S17',
    scenarios: [],
    source: 'dissertation, section 6.4: the read index is taken after the read has arrived',
  },
  {
    id: 'FLUSH-IN-SNAPSHOT',
    title: 'a namespace that is flushed while a snapshot is written is missing from it',
    file: 'packages/kv/src/storage/memory-table.ts',
    find: '    if (namespace.position > this.#namespacePosition) this.#dropped.push(namespace);',
    replace: '    if (namespace.position < 0) this.#dropped.push(namespace);',
    expectedRule: 'S19',
    scenarios: ['snapshots/changed-while-copied'],
    source: 'Raft paper, section 7: copy-on-write keeps new updates out of a snapshot',
  },
];
