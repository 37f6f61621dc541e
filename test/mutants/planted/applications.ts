/**
 * Bugs in effects, idempotency keys and live queries. Each breaks the check of S30, S31 or S32 that
 * its title ends with, most of them in a run of test/machine/box-office.ts.
 */
import type { ProgramMutant } from '../mutant.ts';

const file = 'test/testbed/machine/applications.sim.test.ts';
const CHANGING = { file, name: 'effects, keys and live queries hold while leaders change' };
const RESTRICTING = { file, name: 'keys hold across the deployment that restricts visitors' };
const CUT_OFF = {
  file,
  name: 'live queries leave a member that is cut off, and paused effects wait',
};
const CROWDED = {
  file,
  name: 'effects that are emitted faster than they end stay within their concurrency',
};

const ABANDONING = {
  file: 'test/testbed/machine/abandonment.sim.test.ts',
  name: 'effects are cancelled and reach their bounds while leaders change',
};

const harsh = (name: string) => ({ file: 'test/testbed/machine/harsh-effects.sim.test.ts', name });

const TABLES = 'packages/machine/src/tables';
const RUNNER = `${TABLES}/effects/runner.ts`;
const ABANDONMENT = `${TABLES}/built-in/abandonment.ts`;
const KEYS = `${TABLES}/built-in/idempotency-keys.ts`;
const LIVE = `${TABLES}/live/live-queries.ts`;

export const APPLICATIONS: readonly ProgramMutant[] = [
  {
    id: 'EFFECT-FROM-OVERLAY',
    title: 'an effect starts from rows that are not committed (S30.commit)',
    file: `${TABLES}/machine.ts`,
    find: 'this.effects.start(this.#applied, date)',
    replace: 'this.effects.start(this.#leader.uncommitted, date)',
    also: [
      {
        file: `${TABLES}/evaluation/leader.ts`,
        find: '  settle(): void {',
        replace:
          '  get uncommitted(): Overlay {\n    return this.#overlay;\n  }\n  public settle() {',
      },
    ],
    test: CHANGING,
  },
  {
    id: 'EFFECT-WITHOUT-HANDLE',
    title: 'an effect is stored without the key under which it is cancelled (S30.emit)',
    file: `${TABLES}/evaluation/emitter.ts`,
    find: '      ...(handle && { handle }),',
    replace: '      ...(handle === name && { handle }),',
    test: ABANDONING,
  },
  {
    id: 'KEY-FOR-EACH-RUN',
    title: 'each run of an effect gets a new key (S30.commit)',
    file: RUNNER,
    find: 'const run = { name, key, input',
    replace: "const run = { name, key: key + '+'.repeat(row.failures), input",
    test: CHANGING,
  },
  {
    id: 'RESULT-FORGOTTEN',
    title: 'a finished effect runs again because its result was refused (S30.result)',
    file: RUNNER,
    find: 'started.hasReturned && !started.isGone',
    replace: 'started.hasReturned && started.isGone',
    test: {
      file,
      name: 'a result that keeps being refused is delivered again without another run',
    },
  },
  {
    id: 'RUNS-UNCOUNTED',
    title: 'the runs that go on do not count towards the concurrency (S30.concurrency)',
    file: RUNNER,
    find: 'if (started.hasSlot) free -= 1;',
    replace: 'if (started.hasSlot) free -= 0;',
    test: CROWDED,
  },
  {
    id: 'BUSY-OWNER-FIRST',
    title: 'an owner whose effects are running goes before one that waits for a slot (S30.wait)',
    file: `${TABLES}/effects/turns.ts`,
    find: 'this.#idle.shift() ?? this.#leastBusy()',
    replace: 'this.#leastBusy() ?? this.#idle.shift()',
    test: harsh('a hanging owner leaves room for the others'),
  },
  {
    id: 'NO-SPARE-SLOTS',
    title: 'a hanging owner takes every slot of the default concurrency (S30.wait)',
    file: 'packages/machine/src/effect-spec.ts',
    find: 'spareSlots: 16',
    replace: 'spareSlots: 0',
    test: harsh('a hanging owner leaves room for the others'),
  },
  {
    id: 'OWNER-UNLIMITED',
    title: 'an owner gets more slots than its share (S30.concurrency)',
    file: `${TABLES}/effects/turns.ts`,
    find: 'share.running < this.#maxRunning',
    replace: 'share.running < 99 * this.#maxRunning',
    test: harsh('a hanging owner leaves room for the others'),
  },
  {
    id: 'STOP-CUTS-EFFECTS',
    title: 'a graceful stop does not wait for running effects (S30.handover)',
    file: 'packages/replica/src/graceful-stop.ts',
    find: '() => !grace.hasWork || this.#isAlone',
    replace: '() => grace.hasWork || !grace.hasWork',
    test: harsh('lets running effects finish'),
  },
  {
    id: 'TRANSFER-CUTS-EFFECTS',
    title: 'a transfer does not wait for running effects (S30.handover)',
    file: 'packages/replica/src/evaluation/effect-grace.ts',
    find: 'this.finishThen(order);',
    replace: 'order(this.hold());',
    test: harsh('lets running effects finish'),
  },
  {
    id: 'PRIORITY-CUTS-EFFECTS',
    title: 'a leader yields to a preferred voter while its effects run (S30.handover)',
    file: 'packages/core/src/preference.ts',
    find: 'preferred !== null && raft.isBusy',
    replace: 'preferred !== null && raft.isBusy && raft.now < 0',
    test: harsh('lets running effects finish'),
  },
  {
    id: 'GRANT-KEPT',
    title: 'an attempt that a handover keeps from starting still counts (S30.handover)',
    file: ABANDONMENT,
    find: 'row.attempts = attempt - 1;',
    replace: 'row.attempts = attempt - 0;',
    test: harsh('lets running effects finish'),
  },
  {
    id: 'TIMERS-STARVE-RESULTS',
    title: 'every entry runs a full portion of a backlog of timers (S30.share)',
    file: `${TABLES}/evaluation/leader.ts`,
    find: 'isBehind = draft.leavesTimers;',
    replace: 'isBehind = draft.leavesTimers && at < 0;',
    test: harsh('a backlog of timers leaves a share to results'),
  },
  {
    id: 'REFUSED-RESULT-STAYS',
    title: 'a refused result keeps its effect beyond its bounds (S30.age)',
    file: RUNNER,
    find: 'isPastBound(row, this.#date)',
    replace: '(isPastBound(row, this.#date) && this.#date < 0)',
    test: harsh('an effect whose result is refused ends by its maxAge'),
  },
  {
    id: 'PAUSE-IGNORED',
    title: 'effects run while they are paused (S30.paused)',
    file: RUNNER,
    find: 'if (arePaused(transaction)) return;',
    replace: 'if (arePaused(transaction) && date < 0) return;',
    test: CUT_OFF,
  },
  {
    id: 'PAUSE-OVERTAKEN',
    title: 'the leader runs commands while a pause waits for its commit (S30.paused)',
    file: 'packages/replica/src/evaluation/evaluator.ts',
    find: 'this.#switchIndexes.size > 0',
    replace: 'this.#switchIndexes.size < 0',
    test: {
      file: 'test/testbed/machine/switches.sim.test.ts',
      name: 'nothing runs while it is paused',
    },
  },
  {
    id: 'RESULT-TWICE',
    title: 'the command of an effect takes the results of two runs (S30.result)',
    file: `${TABLES}/evaluation/calls.ts`,
    find: 'effect !== undefined && !effectsIn(transaction).has(effect)',
    replace: "effect === '' && !effectsIn(transaction).has(effect)",
    test: CHANGING,
  },
  {
    id: 'FAILURE-ENDS-EFFECT',
    title: 'an effect is given up after a failed run (S30.result)',
    file: `${TABLES}/evaluation/bookkeeping.ts`,
    find: 'if (failure === undefined) {',
    replace: 'if (failure === undefined || time > 0) {',
    test: CHANGING,
  },
  {
    id: 'FAILED-STAYS-STARTED',
    title: 'a leader never starts an effect again after its run has failed (S30.end)',
    file: RUNNER,
    find: '        this.#end(key, started);\n        if (started.hasReturned',
    replace:
      "        if (!('failure' in command)) this.#end(key, started);\n        if (started.hasReturned",
    test: CHANGING,
  },
  {
    id: 'CANCELLED-GOES-ON',
    title: 'a running attempt is not aborted when its effect is abandoned (S30.bound)',
    file: RUNNER,
    find: 'if (isAbandoned) this.#abort(key);',
    replace: 'if (isAbandoned && isDeleted) this.#abort(key);',
    test: ABANDONING,
  },
  {
    id: 'ATTEMPT-BEYOND-BOUND',
    title: 'an effect gets one attempt more than its maxAttempts (S30.bound)',
    file: ABANDONMENT,
    find: 'attempts >= maxAttempts',
    replace: 'attempts > maxAttempts',
    test: ABANDONING,
  },
  {
    id: 'RUN-DENIED',
    title: 'mayHaveRun is false as long as no attempt has failed (S30.abandon)',
    file: ABANDONMENT,
    find: 'row.attempts !== 0 ||',
    replace: 'row.failures !== 0 ||',
    test: ABANDONING,
  },
  {
    id: 'REJECTION-NOT-KEPT',
    title: 'an idempotency key is not kept for a rejection (S31.once)',
    file: KEYS,
    find: '  time: number,\n): void {\n  const role',
    replace: '  time: number,\n): void {\n  if (answer[1] !== undefined) return;\n  const role',
    test: CHANGING,
  },
  {
    id: 'KEY-WITHOUT-SCOPE',
    title: 'callers share their idempotency keys (S31.answer)',
    file: KEYS,
    find: 'keysIn(transaction).get(call.key);',
    replace: "keysIn(transaction).get(['', call.key[1]]);",
    also: [
      {
        file: KEYS,
        find: 'keysIn(transaction).set(call.key, ',
        replace: "keysIn(transaction).set(['', call.key[1]], ",
      },
    ],
    test: CHANGING,
  },
  {
    id: 'KEY-LOST-WITH-TOKEN',
    title: "an operator's keys are lost when its token is rotated (S31.once)",
    file: KEYS,
    find: 'isOfOperator(call) ? rowOfOtherToken',
    replace: 'isOfOperator(call) && call.isVisitor ? rowOfOtherToken',
    test: RESTRICTING,
  },
  {
    id: 'KEY-LOST-WITH-SCOPE',
    title: "the server's keys are lost when a deployment restricts visitors (S31.once)",
    file: KEYS,
    find: 'return isVisitors ? undefined : shared;',
    replace: 'return isVisitors || scope !== SHARED_SCOPE ? undefined : shared;',
    test: RESTRICTING,
  },
  {
    id: 'VISITOR-TAKES-KEY',
    title: "a visitor's key counts for the server, although visitors are restricted (S31.answer)",
    file: KEYS,
    find: 'shared.isVisitor ?? shared.hash !== hashOf(call);',
    replace: 'shared.hash !== hashOf(call);',
    test: RESTRICTING,
  },
  {
    id: 'KEY-FOR-ANY-INPUT',
    title: 'another input under a used key gets the first answer (S31.answer)',
    file: KEYS,
    find: 'row.hash === hashOf(call) ? row.answer',
    replace: "row.hash !== '' ? row.answer",
    test: CHANGING,
  },
  {
    id: 'RANGE-MISSES-INSERT',
    title: 'a live query misses a row that is inserted into its range (S32.latest)',
    file: `${TABLES}/live/read-set.ts`,
    find: '[found, before] : [from, `',
    replace: '[found, before] : [found, `',
    test: CHANGING,
  },
  {
    id: 'RESULT-OF-OTHER-CALLER',
    title: 'callers share a live query that reads its caller (S32.result)',
    file: LIVE,
    find: 'if (run.readsCaller) this.#restrictToCaller(query, first);',
    replace: 'if (run.readsCaller && index < 0) this.#restrictToCaller(query, first);',
    test: CHANGING,
  },
  {
    id: 'OWN-COMMAND-MISSED',
    title: 'a client takes a live result without a look at its last command (S32.order)',
    file: 'packages/machine/src/live-query.ts',
    find: 'if (this.#index >= this.#port.lastIndex()) {',
    replace: 'if (this.#index >= -Infinity) {',
    test: CHANGING,
  },
  {
    id: 'RANGE-TOO-WIDE',
    title: 'a write runs the live queries of all ranges near it (S32.work)',
    file: `${TABLES}/live/readers.ts`,
    find: 'if (from <= name && name < before) found.add(reader);',
    replace: 'if (from < before) found.add(reader);',
    test: CHANGING,
  },
  {
    id: 'WATCH-STAYS-CUT-OFF',
    title: 'a live query stays on a member that is cut off (S32.latest)',
    file: 'packages/replica/src/evaluation/live-schedule.ts',
    find: 'if (isCutOff || ',
    replace: 'if ((isCutOff && now < 0) || ',
    also: [
      {
        file: 'packages/client/src/engine/replies.ts',
        find: "if (unit.kind === 'probe' && knowsNoLeader(",
        replace: "if (unit.kind === 'probe' && at < 0 && knowsNoLeader(",
      },
    ],
    test: CUT_OFF,
  },
  {
    id: 'WATCH-STAYS-UNHEARD',
    title: 'a live query stays on a follower whose messages are lost (S32.latest)',
    file: 'packages/replica/src/evaluation/commit-probe.ts',
    find: '    return hasFailed;',
    replace: '    return hasFailed && now < 0;',
    test: {
      file: 'test/replica/table-time.sim.test.ts',
      name: 'outlasts a change of leader, but ends on a member that',
    },
  },
];
