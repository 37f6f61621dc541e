/**
 * The proof of each rule of a Raft cluster, and of each check with a sub-id: a bug, and a scenario
 * in which the rule catches it. The bug must lie inside a function (test/mutants/switchable.ts).
 *
 * - `bug`: the id of a mutant of test/mutants/planted, or `patch(file, find, replace)`.
 * - `in`: the name of a shipped scenario, or a scenario. Default: CALM.
 * - `seed`: the seed to try first. Default: 1.
 * - `needs`: other rules that must be on, because this one uses their results.
 * - `only`: the kinds of run that the check concerns. Default: all.
 * - `isUpgraded`: the definition has an earlier version.
 * - `onlyStore`: why the rule is not offered for the machines of users.
 */

const patch = (file, find, replace) => ({ file: `packages/${file}`, find, replace });

const scenario = ({ cluster, workload, ...rest } = {}) => ({
  cluster: { voters: 3, ...cluster },
  workload: { for: '1500ms', callers: 1, ...workload },
  blackBox: false,
  liveness: false,
  ...rest,
});

export const CALM = scenario();
const HEALED = scenario({ liveness: true });
const drilled = (cluster = {}) =>
  scenario({ liveness: true, drill: true, cluster, workload: { for: '600ms' } });
const BUSY = { clients: 8, rate: 200 };
const COMPACTING = { snapshot: { everyEntries: 5, keep: 0 } };
/** Without a stored log, a follower that is behind needs a snapshot. */
const SENDING = { snapshot: { ...COMPACTING.snapshot, storedBytes: 0 } };
const cutOff = (around, at, length) => ({ at, partition: { around }, for: length });
const NEW_LEADER = scenario({ faults: [cutOff('leader', '500ms', '600ms')] });
const BEHIND = {
  cluster: SENDING,
  workload: { for: '2s' },
  faults: [cutOff('follower', '400ms', '700ms')],
};
const ON_BYTES = scenario({ bytes: true, cluster: COMPACTING });
const SMALL_CHUNKS = scenario({
  bytes: true,
  cluster: { ...COMPACTING, raft: { snapshotChunkBytes: 4 } },
});
const ON_DISK = { state: 'disk', ...COMPACTING };
const PUTS = { ...BUSY, keys: 40, valueBytes: 100, mix: { put: 1 } };
const ANY = { ...BUSY, mix: { any: 1 }, for: '3s' };
const FORWARDING = { cluster: { raft: { forwardProposals: true } }, workload: { sticky: '100%' } };
const UNANSWERED = (length) => ({
  faults: [{ at: '500ms', 'clients-cut': 'all', direction: 'outbound', for: length }],
});

const slowValue = (length) =>
  scenario({
    network: { bandwidth: '1Mbit/s' },
    workload: { clients: 1, rate: 10, largeValues: [50_000], timeout: '2s', for: length },
  });

const readBurst = (callers) =>
  scenario({
    cluster: { raft: { electionTimeout: [300, 600] } },
    network: { latency: '20ms', bandwidth: '100Mbit/s' },
    workload: {
      clients: 8,
      callers,
      rate: 400,
      keys: 1,
      valueBytes: 300_000,
      mix: { get: 8, put: 1 },
      timeout: '2s',
    },
  });

const ITS_COMMANDS = 'it knows the commands of the store';
const LARGE_ANSWERS = 'it needs large answers, which the other machines of these proofs lack';
const ROWS = 'it needs a state on disk';
const REPLAYED = ['definition', 'class'];
const stopped = (target, at = '700ms') => ({ at, own: 'SIGTERM', target, for: '100ms' });
const LEADER_STOPS = scenario({ workload: { for: '1s' }, faults: [stopped('leader')] });
/** n1 and n2 have a verdict after 5 s. */
const disputed = (seconds, faults, cluster = {}) =>
  scenario({
    cluster,
    workload: { for: `${seconds}s`, rate: 5 },
    faults: [
      { at: '600ms', 'wrong-state': 'n2', kind: 'diverged', for: `${1000 * seconds - 600}ms` },
      ...faults,
    ],
  });
const absentFor = (restart) => ({ at: '500ms', crash: 'n3', restart });

export const RULE_PROOFS = {
  S1: { bug: 'M6', in: 'elections/even-halves' },
  S2: {
    bug: patch('core/src/append.ts', '{ index, term: raft.currentTerm,', '{ index, term: 1,'),
    in: NEW_LEADER,
  },
  S3: { bug: 'PREVIOUS', in: 'paper/figure-7' },
  S4: { bug: 'M4', in: 'paper/up-to-date-check' },
  S5: {
    bug: 'M9',
    in: scenario({
      workload: { clients: 8, rate: 80 },
      faults: [cutOff('leader', '400ms', '600ms')],
    }),
  },
  S6: {
    bug: 'M7',
    in: scenario({
      faults: [
        { at: '500ms', 'disk-slow': 'leader', factor: 100 },
        cutOff('follower', '500ms', '500ms'),
      ],
    }),
  },
  S7: { bug: 'M5', in: 'paper/figure-8' },
  S8: { bug: 'COMPACT-AHEAD', in: scenario({ cluster: { ...SENDING, turn: 0 }, workload: BUSY }) },
  S9: { bug: 'M15', in: 'snapshots/late-chunks' },
  S10: { bug: 'M1' },
  S11: { bug: 'M8' },
  S12: { bug: 'M4', in: 'paper/up-to-date-check' },
  S13: { bug: 'M28' },
  S14: { bug: 'M20', in: scenario({ faults: [{ at: '500ms', 'concurrent-changes': 3 }] }) },
  S15: { bug: 'M23', in: 'membership/learners-do-not-count' },
  S16: { bug: 'M26' },
  S17: {
    bug: patch(
      'core/src/read.ts',
      'answerRead(raft, id, 0, rpc.index);',
      'answerRead(raft, id, 0, rpc.index - 1);',
    ),
    in: scenario(FORWARDING),
  },
  S18: { bug: 'M17', in: scenario({ workload: { duplicates: '50%' } }) },
  S19: { bug: 'M16', in: scenario(BEHIND) },
  S20: { bug: 'OWN-CLOCK', in: 'clocks/every-clock-its-own' },
  S21: {
    bug: patch(
      'replica/src/clients/proposals.ts',
      "{ type: 'Ok', index, value",
      "{ type: 'Ok', index: index + 1, value",
    ),
    in: scenario({ workload: { sessionless: '100%' } }),
  },
  S24: {
    bug: 'TTL-RENEWED',
    in: scenario({
      faults: [
        { at: '500ms', 'client-storm': '0%', for: '700ms' },
        { at: '1s', transfer: 'follower' },
      ],
    }),
  },
  S26: { bug: 'ONE-PRE-VOTE', in: scenario({ cluster: { voters: 5 } }) },
  S27: {
    bug: 'FULL-TOO-SOON',
    in: scenario({
      cluster: { raft: { maxUncommittedBytes: 512 } },
      workload: BUSY,
      network: { latency: '20ms' },
    }),
  },
  S28: {
    bug: 'FIRST-GUARD',
    needs: ['S18'],
    in: scenario({ workload: ANY }),
    onlyStore: ITS_COMMANDS,
  },
  S29: {
    bug: patch(
      'replica/src/sessions/cluster-time.ts',
      '(at - this.#anchorAt);',
      '2 * (at - this.#anchorAt);',
    ),
  },
  LIN: { bug: 'M17', in: scenario({ workload: { duplicates: '50%', mix: { increment: 1 } } }) },
  L1: { bug: 'IN-THE-WAY', in: 'regressions/learner-in-the-way' },
  L2: {
    bug: patch('replica/src/applier.ts', 'this.#clients.onApplied(entry, outcome);', ''),
    in: HEALED,
  },
  L3: {
    bug: patch(
      'core/src/read.ts',
      '  raft.round += 1;',
      "  raft.round += 1;\n  if (raft.round % 20 === 0) raft.role = 'follower';",
    ),
    in: HEALED,
  },
  L4: {
    bug: patch(
      'core/src/membership.ts',
      ' || !configuration.autoLeave || raft.transfer !== null) return;',
      ' || configuration.autoLeave) return;',
    ),
    in: scenario({ liveness: true, faults: [{ at: '500ms', 'joint-change': { add: ['new'] } }] }),
  },
  L5: {
    bug: patch(
      'core/src/replication.ts',
      'advanceCommitIndex(raft, Math.min(leaderCommit, lastNewIndex));',
      '',
    ),
    in: HEALED,
  },
  L6: { bug: 'M34', seed: 7, in: scenario({ liveness: true, workload: { for: '300ms' } }) },
  L7: {
    bug: patch(
      'replica/src/clients/admin-requests.ts',
      'for (const answer of requests) answer(takenReply(snapshot));',
      '',
    ),
    in: scenario({ liveness: true, faults: [{ at: '500ms', snapshot: 'all' }] }),
  },

  L8: { bug: 'HANDOVER-IGNORED', seed: 2, in: drilled() },
  L9: {
    bug: 'AUTO-PROMOTE-DEAD',
    in: drilled({ voters: 1, raft: { autoPromote: true, maxAppendEntries: 8 } }),
  },
  L10: {
    bug: 'AUTO-PROMOTE-DEAD',
    in: scenario({
      steady: 'writes',
      cluster: { learners: 1, raft: { autoPromote: true } },
      workload: { for: '8s' },
    }),
  },

  'S16.round': { bug: patch('core/src/read.ts', 'if (!underWay) startReadRound(raft);', '') },
  'S22.error': { bug: patch('core/src/read.ts', '  timeRound(raft);', '  timeRound(null);') },
  'S22.livelock': {
    bug: patch('replica/src/periodic-tasks.ts', 'isLeader) return dueAt;', 'isLeader) return 0;'),
    // 50,000 turns take 2.5 s.
    in: scenario({ workload: { for: '4s' } }),
  },
  'S22.frame': { bug: 'FRAME', in: scenario({ bytes: true, network: { corrupt: '20%' } }) },
  'S22.handshake': {
    bug: patch('wire/src/handshake.ts', "prover === 'dialler' ? 1 : 2", '1'),
    in: ON_BYTES,
  },
  'S22.output': {
    bug: patch(
      'replica/src/clients/clients.ts',
      '    this.#open -= 1;',
      '    this.#member.transport.reply(requestId, reply);',
    ),
  },
  'S22.limit': {
    bug: patch(
      'core/src/replication.ts',
      'config.maxAppendEntries,',
      'config.maxAppendEntries + 1,',
    ),
    in: scenario({
      cluster: { raft: { maxAppendEntries: 1 } },
      faults: [cutOff('follower', '400ms', '500ms')],
    }),
  },
  'S22.state-size': {
    bug: patch(
      'replica/src/clients/state-limits.ts',
      'state.limitedSize > bytes ||',
      'state.limitedSize > 4 * bytes ||',
    ),
    in: scenario({ cluster: { limits: { maxStateBytes: 300 } } }),
    onlyStore: ITS_COMMANDS,
  },
  'S22.reserved': {
    bug: 'FORWARDED-UNCOUNTED',
    in: scenario({
      cluster: { limits: { maxStateBytes: 1_000_000 } },
      workload: { kind: 'sketches', rate: 200, sticky: 1, mix: { merge: 8 } },
    }),
    onlyStore: ITS_COMMANDS,
  },
  'S22.answer-size': {
    bug: patch('kv/src/commands/answers.ts', '    this.#spent += costOf(entry);', ''),
    in: scenario({ workload: { ...ANY, valueBytes: 2000 } }),
    onlyStore: ITS_COMMANDS,
  },
  'S22.client-limit': {
    seed: 3,
    bug: patch(
      'client/src/engine/connection.ts',
      'this.used < this.credits - Math.floor(this.credits / RESERVE)',
      'this.credits > 0',
    ),
    in: scenario({ workload: { ...BUSY, clients: 100, callers: 100 }, ...UNANSWERED('900ms') }),
  },
  'S22.client-close': {
    bug: patch('client/src/engine/engine.ts', '    this.#isEnded = true;', ''),
    in: HEALED,
  },
  'S22.store': {
    bug: patch(
      'store/src/log/member-store.ts',
      'encodeTailMarker(tailMarkerOf(chain));',
      'encodeTailMarker(tailMarkerOf(chain)).reverse();',
    ),
    in: ON_BYTES,
  },
  'S22.read-back': {
    bug: 'SPAN-KEPT',
    in: scenario({ bytes: true, workload: BUSY, faults: [cutOff('leader', '500ms', '600ms')] }),
  },
  'S22.cache': {
    bug: 'DELETED-ROW-CACHED',
    in: scenario({ cluster: ON_DISK, workload: { ...BUSY, mix: { put: 1, delete: 1 } } }),
    onlyStore: ROWS,
  },
  'S22.memory': {
    bug: patch(
      'core/src/proposal.ts',
      '  if (at === -1) {\n    raft.forwardSeen.push',
      '  if (at >= -1) {\n    raft.forwardSeen.push',
    ),
    in: scenario({ ...FORWARDING, workload: { ...BUSY, sticky: '100%', for: '3s' } }),
  },
  'S22.log-growth': {
    bug: patch('core/src/snapshot.ts', "  requestSnapshot(raft, 'bytes');", ''),
    in: scenario({
      cluster: { raft: { maxLogBytes: 1024 } },
      faults: [
        { at: '500ms', transfer: 'follower' },
        { at: '700ms', transfer: 'follower' },
        { at: '900ms', transfer: 'follower' },
        { at: '1100ms', transfer: 'follower' },
      ],
    }),
  },
  'S22.snapshot-due': {
    bug: patch(
      'replica/src/snapshots/own-snapshots.ts',
      'this.#entries >= everyEntries',
      'this.#entries >= 9 * everyEntries',
    ),
    in: scenario({ cluster: COMPACTING }),
  },
  'S22.catch-up': {
    bug: {
      ...patch(
        'core/src/snapshot.ts',
        '  if (rpc.installed) {',
        '  if (rpc.installed) return;\n  if (rpc.installed) {',
      ),
      also: [
        patch('core/src/replication.ts', '    progress.becomeProbe(progress.matchIndex + 1);', ''),
      ],
    },
    in: scenario(BEHIND),
  },
  'S22.store-space': {
    bug: patch(
      'store/src/log/member-store.ts',
      'this.#pendingBase = this.#chain.baseFor(upTo) ?? this.#pendingBase;',
      '',
    ),
    in: ON_BYTES,
  },
  'S22.store-batch': {
    bug: patch(
      'store/src/log/member-store.ts',
      'family === groupFamily ? run.length : this.#policy.reclaimedChunks',
      'run.length',
    ),
    in: SMALL_CHUNKS,
  },
  'S22.read-room': {
    bug: patch(
      'replica/src/clients/deferred-reads.ts',
      'connection.room > 0',
      'connection.room > -Infinity',
    ),
    in: readBurst(8),
    onlyStore: LARGE_ANSWERS,
  },
  'S22.read-time': {
    bug: patch('replica/src/clients/queries.ts', 'now: stopwatch,', 'now: () => 0 * stopwatch(),'),
    in: readBurst(1),
    onlyStore: LARGE_ANSWERS,
  },
  'S22.page': {
    bug: patch(
      'store/src/rows/rows.ts',
      'takeWithinBytes(rows, this.#policy.pageBytes)',
      'takeWithinBytes(rows, Infinity)',
    ),
    in: scenario({ ...BEHIND, bytes: true, cluster: ON_DISK, workload: PUTS }),
    onlyStore: ROWS,
  },
  'S22.rows-space': {
    bug: patch(
      'replica/src/rows/state-on-disk.ts',
      '      () => this.#store.release(view),',
      '      () => {},',
    ),
    in: scenario({ ...BEHIND, cluster: { ...ON_DISK, ...SENDING }, workload: { for: '5s' } }),
    onlyStore: ROWS,
  },
  'S22.old-snapshots': {
    bug: patch(
      'replica/src/snapshots/own-snapshots.ts',
      'if (sentAt > 0 && sentAt >= retainSince) continue;',
      'if (sentAt >= 0) continue;',
    ),
    in: scenario({ cluster: { ...COMPACTING, voters: 1 } }),
  },
  'S22.records': {
    bug: 'ORPHANED-CHUNKS',
    in: {
      ...SMALL_CHUNKS,
      faults: [{ at: '400ms', crash: 'follower', when: 'snapshot-partial', restart: '10ms' }],
    },
  },
  'S22.log-space': {
    bug: patch('replica/src/snapshots/own-snapshots.ts', 'taking.index - taking.keep', '0'),
    in: scenario({ cluster: COMPACTING }),
  },

  'S23.forward': { bug: 'FORWARD', in: scenario({ ...FORWARDING, network: { duplicate: '50%' } }) },
  'S23.change': {
    bug: 'UPDATE-PRIORITY',
    in: scenario({ faults: [{ at: '500ms', update: 'n2', priority: 2 }] }),
  },
  'S23.majority': {
    bug: 'NO-GUARD',
    in: scenario({ faults: [{ at: '500ms', remove: 'n2' }] }),
  },
  'S23.transfer': {
    bug: 'EARLY-TRANSFER',
    in: scenario({ faults: [{ at: '500ms', transfer: 'follower' }] }),
  },
  'S23.floor': { bug: 'EARLY-COMMAND', in: 'regressions/commands-before-the-raise' },
  'S23.level': {
    bug: patch(
      'replica/src/clients/admin-requests.ts',
      "return refusal(this.#member, 'LEVEL_HELD_BACK');",
      "return { type: 'Ok', index: 0, value: 1 };",
    ),
    in: scenario({
      cluster: { mixed: [{}, { level: 7 }, { level: 7 }] },
      faults: [
        { at: '0s', campaign: 'n2' },
        { at: '500ms', crash: 'n1', restart: '100ms' },
      ],
    }),
  },
  'S23.malformed': {
    bug: patch(
      'replica/src/clients/admin-requests.ts',
      "return { type: 'Refused', code: 'BAD_REQUEST', leader: 0, reason };",
      "return { type: 'Ok', index: 0, value: null };",
    ),
    in: scenario({ faults: [{ at: '500ms', 'mistaken-request': 'make malformed changes' }] }),
  },
  'S23.outcome': {
    bug: patch(
      'client/src/engine/links.ts',
      '    const clusterId = this.#clusterId;',
      "    const clusterId = 'another';",
    ),
  },
  'S23.watch': {
    bug: 'WATCH-NEIGHBOUR',
    needs: ['S18', 'S28'],
    in: scenario({ workload: { ...BUSY, watchers: '100%' } }),
    onlyStore: ITS_COMMANDS,
  },
  'S23.watch-age': {
    bug: patch('replica/src/lag.ts', 'watches.loseAll();', ''),
    in: 'regressions/watches-beside-a-full-disk',
    onlyStore: ITS_COMMANDS,
  },
  'S23.wrong-state': {
    bug: 'VERDICT-FORGOTTEN',
    in: scenario({
      workload: { for: '5s', rate: 10 },
      faults: [{ at: '500ms', 'wrong-state': 'n2', kind: 'outvoted', for: '4500ms' }],
    }),
  },
  'S23.false-alarm': {
    bug: patch(
      'replica/src/guards/dispute.ts',
      'if (!this.#hasDifferedInRound) return;',
      'this.#member.state.isDisputed = true;',
    ),
  },
  'S23.dispute-copy': {
    bug: 'DISPUTED-COPY',
    seed: 7,
    in: disputed(7, [absentFor('5500ms')], COMPACTING),
  },
  'S23.dispute-saved': {
    bug: patch(
      'replica/src/guards/state-comparison.ts',
      'this.#snapshots.saveAt(state.index);',
      ';',
    ),
    in: disputed(9, [absentFor('8400ms')]),
    only: REPLAYED,
  },
  'S23.dispute-ends': {
    bug: 'DISPUTE-DROPS-LOG',
    in: disputed(12, [absentFor('6s'), { at: '6s', snapshot: 'all' }], {
      snapshot: { keep: 0 },
    }),
  },
  'S23.accept': {
    bug: 'EARLY-ORDER-COUNTS',
    in: disputed(7, [absentFor('6400ms'), { at: '500ms', 'accept-state': 'n1' }]),
  },
  'S23.stop-time': {
    bug: 'STOP-OVERRUNS',
    in: scenario({
      archive: { latency: '5s' },
      workload: { for: '3500ms', rate: 5 },
      faults: [stopped('follower')],
    }),
  },
  'S23.stop-handover': { bug: 'STOP-KEEPS-LEAD', in: LEADER_STOPS },
  'S23.stop-drain': {
    bug: 'STOP-CUTS-CLIENTS',
    in: scenario({ workload: { ...BUSY, for: '1s', sticky: '100%' }, faults: [stopped('all')] }),
  },
  'S23.stop-snapshot': {
    bug: patch('replica/src/graceful-stop.ts', 'if (this.#takesLastSnapshot())', 'if (false)'),
    in: LEADER_STOPS,
    only: REPLAYED,
  },
  'S23.stop-rollback': {
    bug: patch(
      'replica/src/graceful-stop.ts',
      'if (state.isDisputed) return true;',
      'return true;',
    ),
    in: scenario({ faults: [stopped('all', '1300ms')] }),
    only: ['definition'],
    isUpgraded: true,
  },
  'S23.stop-archive': {
    bug: 'STOP-FORGETS-ARCHIVE',
    in: scenario({ archive: { interval: '1s' }, faults: [stopped('follower', '1200ms')] }),
  },
  'S23.read-timeout': {
    bug: patch(
      'core/src/read.ts',
      'while (reads.length > 0 && reads[0]!.expiresAt <= raft.now) {',
      'while (reads.length < 0) {',
    ),
    in: scenario({
      cluster: { raft: { checkQuorum: false } },
      workload: { clients: 12 },
      faults: [cutOff('leader', '500ms', '1s')],
    }),
  },
  'S23.wake-up': {
    bug: 'BACKLOG-ASLEEP',
    in: scenario({ ...BEHIND, disk: { read: '30ms' } }),
  },
  'S23.leaderless': {
    bug: patch(
      'core/src/read.ts',
      "for (const { id, origin } of raft.pendingReads) rejectRead(raft, id, origin, 'NOT_LEADER');",
      '',
    ),
    in: scenario({ workload: { clients: 12 }, faults: [cutOff('leader', '500ms', '1s')] }),
  },

  'S25.resend': { bug: 'SNAPSHOT-LOOP', in: 'snapshots/behind-the-snapshot' },
  'S25.reply': {
    bug: patch(
      'core/src/replication.ts',
      'if (rpc.round > raft.echoedRound) sendAppendReply',
      'sendAppendReply',
    ),
  },
  'S25.rewrite': {
    bug: patch('replica/src/writes.ts', 'outstanding[0]!.seq <= seq', 'outstanding[0]!.seq < seq'),
    in: scenario({ faults: [{ at: '500ms', 'disk-full': 'n2', for: '300ms' }] }),
  },
  'S25.full-disk': {
    bug: patch('replica/src/writes.ts', 'at + this.#retryInterval', 'at + 1'),
    in: scenario({ faults: [{ at: '500ms', 'disk-full': 'n2', for: '300ms' }] }),
  },
  'S25.sync': {
    bug: patch(
      'store/src/log/member-store.ts',
      'this.#writeTailMarker(hasChanged ||',
      'this.#writeTailMarker(true ||',
    ),
    in: ON_BYTES,
  },
  'S25.collect': {
    bug: patch('store/src/rows/value-log.ts', '2 * used + this.#policy.spare', '0'),
    in: scenario({ bytes: true, cluster: ON_DISK, workload: { ...PUTS, rate: 30 } }),
    onlyStore: ROWS,
  },
  'S25.scan': {
    bug: patch(
      'replica/src/snapshots/taker.ts',
      'state.disk === null || this.#sender.needsBytes);',
      'true);',
    ),
    in: scenario({ cluster: ON_DISK }),
    onlyStore: ROWS,
  },
  'S25.client-retry': {
    bug: patch(
      'client/src/engine/unit.ts',
      "if (this.kind === 'write') return this.session !== null;",
      "if (this.kind === 'write') return false;",
    ),
    in: scenario({ network: { drop: '10%' } }),
  },
  'S25.catch-up': {
    bug: 'NEWEST-SNAPSHOT',
    in: scenario({
      ...BEHIND,
      workload: { rate: 100, for: '2s' },
      cluster: {
        raft: { snapshotChunkBytes: 4, maxInflightMessages: 1 },
        snapshot: { ...COMPACTING.snapshot, storedBytes: 1_000_000 },
      },
    }),
  },
  'S25.repeat': { bug: 'SNAPSHOT-EACH-ENTRY', in: drilled({ snapshot: { everyEntries: 20 } }) },
  'S25.rest': { bug: 'PING-PONG', in: drilled({ voters: 2 }) },
  'S25.client-probe': {
    bug: patch(
      'client/src/engine/connection.ts',
      'Math.ceil(silence / 4)',
      'Math.ceil(silence / 100)',
    ),
    in: scenario({ faults: [cutOff('leader', '500ms', '500ms')] }),
  },
  'S25.client-session': {
    bug: 'IDLE-SESSION',
    in: scenario({
      workload: { sessionTimeout: '100ms', for: '2s' },
      faults: [{ at: '600ms', 'client-storm': '0%' }],
    }),
  },
  'S25.client-wait': {
    bug: patch(
      'client/src/engine/links.ts',
      'const longest = Math.min(max,',
      'const longest = Math.max(3 * max,',
    ),
  },
  'S25.client-timeout': {
    bug: 'LATE-ANSWER',
    in: scenario({
      cluster: { raft: { forwardProposals: false } },
      workload: { timeout: '200ms' },
      faults: [{ at: '500ms', 'slow-answers': 'leader', delay: '300ms' }],
    }),
  },
  'S25.client-idle': {
    bug: patch('client/src/engine/links.ts', 'isSpare && connection.isIdle ?', 'false ?'),
    in: scenario({
      workload: { newcomers: '100%', for: '2s' },
      faults: [500, 800, 1100].map((at) => ({ at: `${at}ms`, transfer: 'follower' })),
    }),
  },
  'S25.link-wait': {
    bug: patch(
      'core/src/receipts.ts',
      'if (link === null) return config.maxInflightBytes;',
      'if (link !== null) return 0;\n  if (link === null) return config.maxInflightBytes;',
    ),
    in: slowValue('15s'),
    onlyStore: ITS_COMMANDS,
  },
  'S25.link-bytes': {
    bug: patch(
      'core/src/receipts.ts',
      '  progress.sentAt = raft.now;\n',
      '  progress.becomeProbe(progress.matchIndex + 1);\n',
    ),
    in: slowValue('5s'),
    onlyStore: ITS_COMMANDS,
  },
  'S25.link-queue': { bug: 'QUEUE-UNBOUNDED', in: 'links/slow-uplink', onlyStore: ITS_COMMANDS },
  'S25.majority': { bug: 'SLOW-LEADER-STAYS', in: 'links/slow-uplink', onlyStore: ITS_COMMANDS },
  'S26.unfit': {
    bug: 'CORRUPT-SUCCESSOR',
    seed: [2, 1],
    in: scenario({
      workload: { for: '4500ms', rate: 10 },
      faults: [
        { at: '500ms', 'wrong-state': 'n2', kind: 'outvoted', for: '4s' },
        // A class without a digest is outvoted two rounds later.
        ...[1500, 1700, 1900, 2100, 3500, 3700, 3900, 4100].map((at) => ({
          at: `${at}ms`,
          transfer: 'n2',
        })),
      ],
    }),
  },
  'S26.overload': { bug: 'SLOW-LEADER-RETURNS', in: 'links/slow-uplink', onlyStore: ITS_COMMANDS },
  'S26.link': { bug: 'RECEIPT-UNHEARD', in: slowValue('5s'), onlyStore: ITS_COMMANDS },
  'S26.delay': {
    bug: patch(
      'core/src/transfer.ts',
      "  send(raft, { type: 'TimeoutNow', from: raft.id, to, term: raft.currentTerm });",
      '',
    ),
    in: scenario({ faults: [{ at: '500ms', transfer: 'follower' }] }),
  },
};
