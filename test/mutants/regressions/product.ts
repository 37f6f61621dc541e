/** Former bugs in seedraft, by the name of their scenario. */
import type { Patch } from '../mutant.ts';

export const product: Readonly<Record<string, Patch | readonly Patch[]>> = {
  'archive-and-compaction-at-a-start': {
    file: 'packages/replica/src/archive/archiver.ts',
    find: 'this.#recovered = { kept,',
    replace:
      'this.#recovered = { kept: kept.filter(({ index }) => index < member.raft.log.firstIndex),',
  },
  'bootstrap-on-a-full-disk': {
    file: 'packages/replica/src/membership/bootstrap.ts',
    find: 'this.#isDiskFull = this.#isUnderWay;',
    replace: '',
  },
  'first-write-after-a-freeze': {
    file: 'packages/client/src/engine/engine.ts',
    find: 'if (at > this.#dueAt) this.#sessions',
    replace: 'if (at < 0 && at > this.#dueAt) this.#sessions',
  },
  'large-write-on-a-slow-uplink': {
    file: 'packages/client/src/engine/engine.ts',
    find: 'connection.moved(at, connection.meter.onReceipt(at, frame.bytes));',
    replace: 'connection.meter.onReceipt(at, frame.bytes);',
  },
  'answers-all-at-once': {
    file: 'packages/core/src/replication.ts',
    find: ' && rpc.round >= progress.refusedRound',
    replace: '',
  },
  'bootstrap-again-after-a-snapshot': {
    file: 'packages/replica/src/membership/bootstrap.ts',
    find: '?.incarnation === incarnation) return false;',
    replace: `?.incarnation === incarnation) {
      const isUnrecorded = memberOf(configuration, id)?.incarnation === '';
      const isBare = hardState.votedFor === 0 && hardState.term === snapshot.lastIncludedTerm;
      if (isUnrecorded && isBare && entries.length === 0) throw new Error('reached');
      return false;
    }`,
  },
  'borrowed-configuration-in-a-snapshot': {
    file: 'packages/replica/src/state/state.ts',
    find: ' && isKnown;',
    replace: ';',
  },
  'broken-disk-under-a-snapshot': {
    file: 'packages/replica/src/snapshots/snapshots.ts',
    find: '!SNAPSHOT_FAILURES.has(code)',
    replace: 'false',
  },
  'compacted-before-the-answer': [
    {
      file: 'packages/core/src/replication.ts',
      find: 'rpc.conflictIndex >= Math.max(rpc.rejectedIndex, raft.log.baseIndex)',
      replace: 'rpc.rejectedIndex >= raft.log.baseIndex && rpc.conflictIndex >= rpc.rejectedIndex',
    },
    {
      file: 'packages/core/src/replication.ts',
      find: 'Math.min(rpc.conflictIndex, raft.log.lastIndex) + 1',
      replace: 'rpc.rejectedIndex + 1',
    },
    {
      file: 'packages/core/src/replication.ts',
      find: 'rpc.rejectedIndex === before || ',
      replace: '',
    },
  ],
  // Records within the length of a torn one are cut off with it, so this patch only marks the case.
  'deleted-after-a-failed-write': {
    file: 'packages/store/src/log/member-store.ts',
    find: 'if (this.#broken !== null) return;',
    replace:
      "if (this.#broken !== null && this.#dropped.length > 0) throw new Error('reached'); if (this.#broken !== null) return;",
  },
  // The read almost always comes before the deletion, so this patch only marks the race.
  'deleted-before-the-seal-is-reported': {
    file: 'packages/replica/src/snapshots/compaction.ts',
    find: 'if (messages !== null || this.#own.base === null || !this.#own.keeps(from)) return;',
    replace:
      "if (from >= this.#own.storedFrom && !this.#own.keeps(from)) throw new Error('reached'); return;",
  },
  'edit-without-its-table': {
    file: 'packages/store/src/leveldb-reader/manifest.ts',
    find: 'return isWhole ? { version: earlier.version, length } : null;',
    replace: 'return null;',
  },
  'deleted-entries-counted-on': {
    file: 'packages/replica/src/snapshots/own-snapshots.ts',
    find: 'Math.max(wanted, this.#firstStored)',
    replace: 'wanted',
  },
  'entries-overtake-the-first-chunk': {
    file: 'packages/replica/src/snapshots/receiver.ts',
    find: 'if (this.isArriving || this.#incoming',
    replace: 'if (this.isArriving) this.#incoming.abandon(); else if (this.#incoming',
  },
  'first-in-every-term': {
    file: 'packages/core/src/election.ts',
    find: 'if (raft.leader !== 0 || !hasMore(raft, rpc)) return;',
    replace: 'return;',
  },
  'flushed-and-expired': {
    file: 'packages/replica/src/rows/row-table.ts',
    find: 'if (value === null) this.#cache.delete(name);',
    replace: '',
  },
  'joint-left-after-a-failed-transfer': {
    file: 'packages/core/src/raft.ts',
    find: 'if (raft.transfer === null) membership.leaveCommittedJoint(raft);',
    replace: '',
  },
  'leader-heard-after-a-restart': {
    file: 'packages/core/src/role.ts',
    find: 'waitForElection(raft, timeoutForLeader(raft));',
    replace: 'raft.electionDeadline = raft.now + timeoutForLeader(raft);',
  },
  'leader-while-loading-a-snapshot': {
    file: 'packages/replica/src/sessions/cluster-time.ts',
    find: 'if (this.#anchorTime <= time) ',
    replace: '',
  },
  'loaded-while-it-is-fed': {
    file: 'packages/core/src/replication.ts',
    find: 'const taken = Math.min(rpc.conflictIndex, log.lastIndex);',
    replace: 'const taken = log.lastIndexWithTermAtMost(rpc.conflictIndex, rpc.conflictTerm);',
  },
  'malformed-change-of-members': {
    file: 'packages/replica/src/clients/malformed-change.ts',
    find: 'if (!MODES.includes(mode))',
    replace: 'return null; if (false)',
  },
  'offset-of-an-earlier-start': {
    file: 'packages/core/src/snapshot.ts',
    find: ' || rpc.round > refusedRound',
    replace: '',
  },
  'one-term-behind': {
    file: 'packages/core/src/election.ts',
    find: 'if (!isBoundToALeader(raft)) return false;',
    replace: '',
  },
  'promised-and-removed': {
    file: 'packages/replica/src/clients/queries.ts',
    find: 'isArriving ? this.#takeAll() : this.#reads.beyond(commitIndex)',
    replace: '[]',
  },
  'reads-behind-a-slow-request': {
    file: 'packages/core/src/read.ts',
    find: 'raft.forwardedReads.at(-1)?.request === 0',
    replace: 'raft.forwardedReads.length < 0',
  },
  'reads-beside-half-a-snapshot': [
    {
      file: 'packages/replica/src/clients/queries.ts',
      find: 'const { isArriving } = this.#snapshots.receiver;',
      replace: 'const isArriving = false;',
    },
    {
      file: 'packages/replica/src/clients/queries.ts',
      find: 'if (!this.#hasState()) return {',
      replace: 'if (!this.#hasState() && !this.#snapshots.receiver.isArriving) return {',
    },
  ],
  'received-rows-under-an-own-snapshot': {
    file: 'packages/store/src/format/without-bytes.ts',
    find: 'named.some((one) => one.lastIncludedIndex === rows.lastIncludedIndex)',
    replace: 'named.some((one) => one.id === rows.id)',
  },
  'refusals-all-at-once': [
    {
      file: 'packages/core/src/replication.ts',
      find: 'rpc.round < progress.refusedRound ||',
      replace: '',
    },
    {
      file: 'packages/core/src/replication.ts',
      find: 'if (!isNews && round < progress.refusedRound) return;',
      replace: 'if (!isNews && round < 0) return;',
    },
  ],
  'repair-behind-a-compaction': {
    file: 'packages/core/src/replication.ts',
    find: ' || rpc.rejectedIndex === asked',
    replace: '',
  },
  'repair-forgotten-after-second-damage': {
    file: 'packages/store/src/log/chain.ts',
    find: 'Math.max(chain.lastIndex, chain.repairUntil)',
    replace: 'chain.lastIndex',
  },
  'repair-in-small-steps': {
    file: 'packages/core/src/replication.ts',
    find: 'feedUnacknowledging(raft, progress, rpc);',
    replace: '',
  },
  'slower-and-better': [
    {
      file: 'packages/core/src/election.ts',
      find: 'timeouts * raft.electionTimeout',
      replace: 'raft.electionTimeout',
    },
    {
      file: 'packages/core/src/election.ts',
      find: 'if (raft.leaderlessTimeouts > 1) giveWay(raft, rpc);',
      replace: '',
    },
  ],
  'snapshot-ahead-of-the-log': {
    file: 'packages/store/src/recovery/recovery.ts',
    find: 'withoutSuperseded(unjoined)',
    replace: 'unjoined',
  },
  'snapshot-arrives-while-rows-are-read': {
    file: 'packages/replica/src/snapshots/loader.ts',
    find: 'this.#leftoverRows?.stopReading();\n    this.#isMoving = false;',
    replace: '',
  },
  'snapshot-asked-for-late': {
    file: 'packages/core/src/append.ts',
    find: 'raft.compactedBytes = Math.min(raft.compactedBytes, raft.log.bytes);',
    replace: '',
  },
  'repair-under-load': [
    {
      file: 'packages/core/src/repair.ts',
      find: 'repair.term !== term && repair.lastSeq === 0',
      replace: 'repair.lastSeq === 0',
    },
    {
      file: 'packages/core/src/repair.ts',
      find: '{ term, commitIndex, lastSeq: 0 }',
      replace:
        '{ term, commitIndex: raft.durableIndex < commitIndex ? Infinity : commitIndex, lastSeq: 0 }',
    },
  ],
  'preferred-member-under-load': {
    file: 'packages/core/src/preference.ts',
    find: '!keepsUp(raft, progress, earlier)',
    replace: 'progress.matchIndex < raft.log.lastIndex',
  },
  'preferred-member-that-cannot-win': {
    file: 'packages/core/src/role.ts',
    find: 'raft.aboveHighWater = false;',
    replace: 'raft.aboveHighWater = false; raft.offers = [];',
  },
  'preferred-member-that-cannot-stay': {
    file: 'packages/core/src/preference.ts',
    find: 'if (!isKnown) noteOffer(',
    replace: 'if (!isKnown && term < 0) noteOffer(',
  },
  'late-answer-to-a-snapshot': {
    file: 'packages/replica/src/snapshots/sender.ts',
    find: 'if (isWanted && stored < snapshot.size)',
    replace: 'if (isWanted || stored <= snapshot.size)',
  },
  'joint-change-behind-a-compaction': {
    file: 'packages/core/src/membership.ts',
    find: '(raft.log.termAt(index) ?? term) !== term',
    replace: 'raft.log.termAt(index) !== term',
  },
  'rows-saved-between-scans': {
    file: 'packages/replica/src/applier.ts',
    find: 'if (state.disk?.isSaveDue(now)) state.save(now);',
    replace: '',
  },
  'reads-beside-stale-scans': {
    file: 'packages/replica/src/clients/queries.ts',
    find: '// come first.\n    this.#deferDue();',
    replace: '',
  },
  'view-for-a-stuck-follower': {
    file: 'packages/replica/src/snapshots/sender.ts',
    find: 'if (!isAnswering || isStuck)',
    replace: 'if (!isAnswering)',
  },
  'snapshot-for-a-dead-follower': {
    file: 'packages/replica/src/snapshots/sender.ts',
    find: 'const { id, size } = message.snapshot;',
    replace:
      'const { id, size } = message.snapshot;\n    this.#own.noteSent(id, this.#member.now);',
  },
  'removed-and-not-told': {
    file: 'packages/core/src/election.ts',
    find: 'isReceivingSnapshot(raft) && lastLogTerm < raft.currentTerm',
    replace: 'false',
  },
  'added-and-overwritten': {
    file: 'packages/core/src/election.ts',
    find: 'if (isReceivingSnapshot(raft) &&',
    replace:
      'if (from > configurationInForce(raft).highestId) return false;\n  if (isReceivingSnapshot(raft) &&',
  },
  'writes-through-a-former-leader': {
    file: 'packages/client/src/engine/links.ts',
    find: 'this.#followHandover(at);',
    replace: '',
  },
  'restart-in-an-idle-cluster': {
    file: 'packages/replica/src/sessions/tick-entries.ts',
    find: 'this.#connectedAt = this.#time.stamp(at);\n    this.#catchingUp.add(id);',
    replace: '',
  },
  'snapshot-of-a-newcomer': {
    file: 'packages/replica/src/state/state.ts',
    find: ' && this.configuration.members.length > 0 && isKnown',
    replace: '',
  },
  'watchers-of-a-newcomer': {
    file: 'packages/replica/src/state/state.ts',
    find: 'this.#tracer?.onReset?.();',
    replace: '',
  },
  'writes-at-a-stalled-disk': {
    file: 'packages/replica/src/lag.ts',
    find: 'this.#onOverdue();',
    replace: '',
  },
  'watches-beside-a-full-disk': {
    file: 'packages/replica/src/loop.ts',
    find: 'lag.afterInput(input);',
    replace: '',
  },
};
