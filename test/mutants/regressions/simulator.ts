/** Former bugs in the simulator, most of them false alarms, by the name of their scenario. */
import type { Patch } from '../mutant.ts';

const JOINT_LEFT_ONCE = {
  file: 'sim/src/raft/liveness.ts',
  find: 'members until now.\n    yield* this.#leaveJoint(bound, within);',
  replace: 'members until now.',
};

export const simulator: Readonly<Record<string, Patch | readonly Patch[]>> = {
  'a-round-before-the-entries': {
    file: 'sim/src/properties/s22-bounds.ts',
    find: 'match >= window.snapshot',
    replace: '(message.success || holds)',
  },
  'archive-dates-of-an-added-member': {
    file: 'sim/src/raft/archive/moments.ts',
    find: 'Math.abs(time.initialDrift)',
    replace: 'Math.abs(time.drift)',
  },
  'backups-on-a-slow-network': {
    file: 'sim/src/raft/archive/archive.ts',
    find: 'if (schedule.isUpToDate &&',
    replace: `if (member.raft.role === 'leader') for (const leads of [false, true]) schedule.onRole(leads);
      if (schedule.isUpToDate &&`,
  },
  'clocks-apart-beside-tight-timeouts': {
    file: 'sim/src/raft/timing.ts',
    find: 'Math.min(clockDriftBound, apart)',
    replace: 'clockDriftBound',
  },
  'committed-amid-a-removal': {
    file: 'sim/src/properties/s21-acknowledged-stays.ts',
    find: ' && !isQuorum(this.#committedIn ?? configuration, holds)',
    replace: '',
  },
  'configuration-under-way': {
    file: 'sim/src/raft/liveness-core.ts',
    find: 'of this.#entriesInTransit()',
    replace: 'of []',
  },
  'damage-beside-an-unfinished-vote': {
    file: 'sim/src/properties/durable-state.ts',
    find: 'if (isFound(shadow, recovered)) break;',
    replace: 'if (isFound(shadow, recovered) && isRecovered(shadow, recovered)) break;',
  },
  'deposed-with-forwarded-proposals': {
    file: 'sim/src/properties/s22-bounds.ts',
    find: ' + forwarded.length',
    replace: '',
  },
  'dispute-that-needs-a-choice': {
    file: 'sim/src/raft/nemesis.ts',
    find: 'this.acceptState(leader!.id);',
    replace: ';',
  },
  'durable-write-repeated': {
    file: 'sim/src/disk/log-read-back.ts',
    find: 'if (write.seq > this.#durableSeq) ',
    replace: '',
  },
  'drill-after-a-delayed-transfer': {
    file: 'sim/src/raft/drill/drill.ts',
    find: 'if (delay > 0) yield* cluster.wait(delay);',
    replace: '',
  },
  'drill-after-a-negative-priority': {
    file: 'sim/src/raft/drill/drill.ts',
    find: 'priority !== 0',
    replace: 'priority > 0',
  },
  'drill-after-an-overload': {
    file: 'sim/src/raft/drill/drill.ts',
    find: 'member.clock() >= backoff.until',
    replace: 'true',
  },
  'drill-after-an-unanswered-change': {
    file: 'sim/src/raft/operators.ts',
    find: 'if (world.faultEpoch !== faultEpoch) return;',
    replace: '',
  },
  'disputed-leader-expires-nothing': {
    file: 'sim/src/properties/s24-expired-sessions.ts',
    find: ' || Boolean(member.replica?.whyWrong)',
    replace: '',
  },
  'drill-in-a-joint-configuration': [
    {
      file: 'sim/src/raft/operators.ts',
      find: 'if (world.faultEpoch !== faultEpoch) return;',
      replace: '',
    },
    JOINT_LEFT_ONCE,
  ],
  'drill-replaces-the-only-member': {
    file: 'sim/src/raft/drill/drill.ts',
    find: 'if (cluster.members.length === 1) yield* this.#load.connect();',
    replace: '',
  },
  'joiner-knows-no-configuration': {
    file: 'sim/src/raft/checkers/member-progress-rules.ts',
    find: 'raft.configuration.members.length === 0 ||',
    replace: '',
  },
  'joint-left-while-a-change-is-refused': {
    file: 'sim/src/properties/s23-answers-are-true.ts',
    find: ' && !isRefused(step)',
    replace: '',
  },
  'joint-change-held-past-the-healing': JOINT_LEFT_ONCE,
  'late-beside-tight-timeouts': {
    file: 'sim/src/raft/timing.ts',
    find: 'spread, late)',
    replace: 'spread)',
  },
  'late-order-to-campaign': {
    file: 'sim/src/raft/liveness.ts',
    find: 'if (isEarly && ',
    replace: 'if (false && ',
  },
  'late-word-of-an-older-leader': {
    file: 'sim/src/properties/s09-committed-stays.ts',
    find: 'this.#firstProtected(step, firstLost(claimed, persist))',
    replace: 'firstLost(claimed, persist)',
  },
  'left-out-of-its-request': {
    file: 'sim/src/clients/driver.ts',
    find: 'this.#forgetLeftOut(first.call.unit);',
    replace: '',
  },
  'overtaken-answer-after-a-snapshot': {
    file: 'sim/src/properties/s22-bounds.ts',
    find: 'isLatest && ',
    replace: '',
  },
  'overwritten-entry-returns': {
    file: 'sim/src/properties/s11-acknowledged-is-durable.ts',
    find: ' || this.#isStale(shadow, lost)',
    replace: '',
  },
  'promoted-amid-a-pre-vote': {
    file: 'sim/src/properties/s13-disruption.ts',
    find: ' || isLeading',
    replace: '',
  },
  'promoted-too-late': {
    file: 'sim/src/raft/liveness-core.ts',
    find: ', ...this.#promotable(known, candidates)',
    replace: '',
  },
  'read-as-the-leader-leaves': {
    file: 'sim/src/properties/s16-linearizable-reads.ts',
    find: "shadow.role === 'leader' && 'round'",
    replace: "raft.role === 'leader' && 'round'",
  },
  'refusal-of-a-silent-member': {
    file: 'sim/src/clients/driver.ts',
    find: 'isAwaited ? submission',
    replace: 'submission.operation?.member === connection.member ? submission',
  },
  'refused-by-members-that-were-silent': {
    file: 'sim/src/clients/driver.ts',
    find: 'isAwaited ? submission.operation : null',
    replace: 'submission.operation',
  },
  'removals-that-became-unwise': {
    file: 'sim/src/raft/operators.ts',
    find: 'if (!isSafe())',
    replace: 'if (false)',
  },
  'removed-after-its-snapshot': {
    file: 'sim/src/properties/s22-bounds.ts',
    find: 'if (!raft.configuration.members.some(({ id }) => id === from)) return;',
    replace: '',
  },
  'repair-kept-by-a-crash': {
    file: 'sim/src/properties/durable-state.ts',
    find: 'if (holdsForgotten(shadow))',
    replace: 'if (false)',
  },
  'repair-undone-by-an-old-store': {
    file: 'sim/src/properties/durable-state.ts',
    find: 'return isWhole && isSameHardState',
    replace: 'return false && isSameHardState',
  },
  'sessions-shorter-than-a-round-trip': {
    file: 'sim/src/clients/clients.ts',
    find: 'Math.max(longest, ofSession)',
    replace: 'ofSession',
  },
  'resent-at-each-tick': {
    file: 'sim/src/properties/s25-no-idle-work.ts',
    find: 'shadow.view.clock() * 1000',
    replace: '0',
  },
  'slow-at-the-end': {
    file: 'sim/src/raft/nemesis.ts',
    find: 'this.#world.speedUpDisk(member, latency);',
    replace: '',
  },
  'snapshot-across-quick-restarts': {
    file: 'sim/src/properties/s25-no-idle-work.ts',
    find: 'this.#snapshots.forget(id);',
    replace: '',
  },
  'snapshot-after-snapshot': {
    file: 'sim/src/raft/drill/catch-up.ts',
    find: 'else if (isFollowing) load',
    replace: 'else load',
  },
  'snapshot-given-up': {
    file: 'sim/src/properties/s08-indexes-in-order.ts',
    find: "step.member.diskFaults === 'none' || firstIndex",
    replace: 'true || firstIndex',
  },
  'restart-before-the-first-write': {
    file: 'sim/src/raft/steady/steady-run.ts',
    find: 'hasTimeBegun && ',
    replace: '',
  },
  // A repair almost always ends before the late answer comes, so this patch only marks the case.
  'snapshot-then-entries-from-the-disk': {
    file: 'sim/src/properties/s22-bounds.ts',
    find: 'else if (message.stored)',
    replace:
      "else if (message.stored && this.#window(step.shadow.id, message.to, message.term).snapshot > 0) throw violated('S22.catch-up', msg`reached`); else if (message.stored)",
  },
  'stalled-to-the-end': {
    file: 'sim/src/properties/s22-bounds.ts',
    find: 'items.length - writing',
    replace: 'items.length',
  },
  'successor-amid-a-snapshot': {
    file: 'sim/src/properties/s23-answers-are-true.ts',
    find: "state !== 'snapshot' && voters",
    replace: 'voters',
  },
  'transfer-by-a-deposed-leader': {
    file: 'sim/src/properties/s12-up-to-date-log.ts',
    find: 'truncateFrom > 0 || snapshot !== null',
    replace: 'false',
  },
  'key-that-outlives-the-drill': {
    file: 'sim/src/raft/drill/drill.ts',
    find: 'return hasDeadline && ',
    replace: 'return false && ',
  },
  'light-load-beyond-capacity': {
    file: 'sim/src/raft/drill/load.ts',
    find: 'if (this.#isOverloaded())',
    replace: 'if (false)',
  },
  'chunks-long-on-their-way': {
    file: 'sim/src/raft/checkers/member-checks.ts',
    find: "if (message.type === 'Receive') this.#snapshotAudit",
    replace: 'if (false) this.#snapshotAudit',
  },
  'ticks-of-a-slow-leader': {
    file: 'sim/src/engine/process.ts',
    find: 'else if (!this.#hasWaitingTick())',
    replace: 'else',
  },
  'unread-at-the-end': {
    file: 'sim/src/raft/nemesis.ts',
    find: 'for (const member of this.#world.members) member.forgetOrders();',
    replace: '',
  },
  'watch-ends-before-its-first-event': {
    file: 'sim/src/clients/driver.ts',
    find: 'this.#starting.delete(submission)',
    replace: "reply.type === 'event' && reply.value === null",
  },
  'wipe-beside-a-repair': {
    file: 'sim/src/faults/atlas.ts',
    find: 'raft.repairUntil > 0 || ',
    replace: '',
  },
};
