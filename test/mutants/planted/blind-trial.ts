/**
 * Ten fixed bugs of other systems, chosen by a model before any run and before it read the rules.
 */
import type { Planted } from '../mutant.ts';

export const blindTrial: readonly (Planted & { readonly source: string })[] = [
  {
    id: 'TRANSFER-STAYS',
    title: 'a leadership transfer that has timed out stays in progress',
    file: 'packages/core/src/transfer.ts',
    find: "    failTransfer(raft, 'TRANSFER_TIMEOUT');",
    replace:
      "    rejectTransfer(raft, transfer.id, 'TRANSFER_TIMEOUT');\n    raft.transfer = { ...transfer, id: 0, deadline: 2 ** 50, sentAt: 2 ** 50 };",
    source: 'https://github.com/hashicorp/raft/pull/493',
  },
  {
    id: 'SOLE-VOTER-READ',
    title: 'a sole voter does not answer a learner that asks for a read index',
    file: 'packages/core/src/read.ts',
    find: '  else queueRead(raft, rpc.id, rpc.from);',
    replace:
      '  else if (raft.incomingVoters.length + raft.outgoingVoters.length > 1) {\n    queueRead(raft, rpc.id, rpc.from);\n  }',
    source: 'https://github.com/etcd-io/etcd/pull/10590',
  },
  {
    id: 'STEP-DOWN-VOTE',
    title: 'a member that steps down within a term forgets its vote',
    file: 'packages/core/src/role.ts',
    find: '  if (!wasFollower) {',
    replace:
      '  if (wasFollower === false) {\n    raft.votedFor = 0;\n    raft.hardStateDirty = true;',
    source: 'https://github.com/etcd-io/etcd/pull/2461',
  },
  {
    id: 'SNAPSHOT-LATEST-MEMBERS',
    title: 'a snapshot holds the latest configuration, which may not be committed',
    file: 'packages/replica/src/snapshots/snapshots.ts',
    find: '      this.#own.begin(state, this.#keep, state.disk === null || this.#awaitedByFollowers.size > 0);',
    replace: `      const applied = state.configuration;
      state.configuration = this.#member.raft.configuration;
      this.#own.begin(state, this.#keep, !state.disk || this.#awaitedByFollowers.size > 0);
      state.configuration = applied;`,
    source: 'https://github.com/canonical/raft/pull/354',
  },
  {
    id: 'SESSION-RENEWED',
    title: 'a restart from rows gives each session its full timeout again',
    file: 'packages/replica/src/state/state.ts',
    find: '    for (const { value } of sessions) this.sessions.restore(decodeOrThrow(value) as FrozenSession);',
    replace: `    for (const { value } of sessions) {
      const [id, timeout, , firstIncomplete, results] = decodeOrThrow(value) as FrozenSession;
      this.sessions.restore([id, timeout, saved.clusterTime, firstIncomplete, results]);
    }`,
    source: 'https://github.com/etcd-io/etcd/pull/13508',
  },
  {
    id: 'SENT-SNAPSHOT-STAYS',
    title: 'a snapshot that is replaced while it is being sent is never deleted',
    file: 'packages/replica/src/snapshots/own-snapshots.ts',
    find: '      if (sentAt > 0 && sentAt >= retainSince) continue;',
    replace: '      if (sentAt > 0 && sentAt >= retainSince && this.#kept.delete(id)) continue;',
    source: 'https://github.com/tikv/tikv/pull/16977',
  },
  {
    id: 'TRUNCATION-AT-START',
    title: 'recovery ignores a truncation at the beginning of the stored log',
    file: 'packages/store/src/log/replayed-log.ts',
    find: '    if (truncateFrom !== 0) {',
    replace: '    if (truncateFrom > this.floor + 1) {',
    source: 'https://github.com/atomix/atomix/pull/553',
  },
  {
    id: 'LOG-BEHIND-SNAPSHOT',
    title: 'recovery keeps a log that ends before the snapshot',
    file: 'packages/store/src/recovery/recovery.ts',
    find: '  if (joins || atBase?.term === lastIncludedTerm) return state;',
    replace:
      '  if (joins || atBase === undefined || atBase.term === lastIncludedTerm) return state;',
    source: 'https://github.com/ClickHouse/ClickHouse/pull/31150',
  },
  {
    id: 'UNIQUE-IN-ONE-COMMAND',
    title: 'one command can give two rows the same key of a unique index',
    file: 'packages/machine/src/tables/transactions/table-rows.ts',
    find: '    const other = claimed.get(entry) ?? this.#otherWith(entry, cell);',
    replace: '    const other = this.#otherWith(entry, cell);',
    source: 'https://github.com/yugabyte/yugabyte-db/issues/9001',
  },
  {
    id: 'INDEX-OWN-WRITE',
    title: 'a command does not find a row under the index key that it has just given it',
    file: 'packages/machine/src/tables/transactions/table-rows.ts',
    find: '      for (const entry of without(entries, cell.entries)) setVisible(entry, true);',
    replace:
      '      for (const entry of without(entries, cell.entries)) setVisible(entry, !cell.stored);',
    source: 'https://github.com/pingcap/tidb/pull/30719',
  },
];
