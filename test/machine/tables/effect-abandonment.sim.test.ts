/** Proves: an effect that is cancelled or reaches a bound stops, and exactly one command is told. */
import { defineMachine, EffectError, reject, table } from 'seedraft';
import { afterEach, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { tryAgain } from '../../../packages/machine/src/protocol.ts';
import { describeFailingEffects } from '../../../packages/node/src/health/tables.ts';
import { anything, handlers, START } from './alone.ts';
import { Leading } from './leading.ts';

afterEach(() => vi.useRealTimers());

const DOWN = { thrown: new Error('down') };
const CANCELLABLE = { cancelBy: (input) => input, onAbandoned: 'abandoned' };

function definitionOf(effect = CANCELLABLE, outside = {}) {
  const taking = (name) => ({
    internal: true,
    input: outside.schema ?? anything,
    run({ outcomes }, { input, ...outcome }, { cancel }) {
      if (outside.broken === name) throw new Error('a bug');
      outcomes.set(outcomes.size, outside.cancelsOwn ? cancel.call(input) : outcome);
    },
  });
  return defineMachine({
    state: () => ({ outcomes: table(), jobs: table().index('at', (at) => at), alarm: null }),
    effects: {
      call: { input: anything, run() {}, onResult: 'called', concurrency: 1, ...effect },
      other: { run() {} },
    },
    commands: {
      ...handlers({
        emit: (_, input, { emit }) => emit.call(input),
        emitOther: (_, __, { emit }) => emit.other(),
        cancel: (_, key, { cancel }) => cancel.call(key),
        cancelTwo: (_, key, { cancel }) => cancel.call(key, { limit: 2 }),
        cancelOther: (_, key, { cancel }) => cancel.other(key),
        regret: (_, key, { cancel }) => reject('NO', cancel.call(key)),
        replace(_, key, { emit, cancel }) {
          emit.call(key);
          const counts = [cancel.call(key), cancel.call(key)];
          emit.call(key);
          return counts;
        },
        schedule: ({ jobs }, dates) => dates.forEach((at, key) => void jobs.set(key, at)),
        alarm: (state) => void Object.assign(state, { alarm: START + 5 }),
      }),
      called: taking('called'),
      abandoned: taking('abandoned'),
    },
    queries: { outcomes: ({ outcomes }) => [...outcomes.values()] },
    timers: {
      work: {
        table: 'jobs',
        index: 'at',
        run: ({ jobs }, { key }, { emit }) => void (jobs.delete(key) && emit.call(key)),
      },
      ring: {
        at: ({ alarm }) => alarm ?? undefined,
        run(state, { cancel }) {
          state.alarm = null;
          cancel.call(1);
        },
      },
    },
  });
}

/** Returns a leader with one pending effect, whose input is 1. */
function emitted(...parts) {
  const leader = new Leading(definitionOf(...parts));
  leader.command('emit', 1);
  return leader;
}

/** Commits all that the leader proposes, and returns the attempts that it starts. */
function settle(leader, milliseconds = 0) {
  leader.date += milliseconds;
  const runs = leader.begin();
  while (leader.proposed.length > 0) {
    leader.end();
    runs.push(...leader.begin());
  }
  return runs;
}

/** Returns the outcomes that the commands have taken, once no effect is pending. */
function outcomesOf(leader) {
  expect([settle(leader), leader.listed]).toEqual([[], []]);
  return leader.query('outcomes');
}

const ended = (reason, mayHaveRun) => [{ reason, mayHaveRun }];

test('an effect that is cancelled before its first attempt has not run', () => {
  const leader = emitted();
  expect(leader.command('regret', 1)).toEqual({ rejected: 'NO', details: 1 });
  expect(['1', [1], 1, 1].map((key) => leader.command('cancel', key))).toEqual([0, 0, 1, 0]);
  expect(leader.listed).toMatchObject([{ abandoned: { reason: 'cancelled' } }]);
  expect(outcomesOf(leader)).toEqual(ended('cancelled', false));
});

test('cancel finds the effects of its own transaction, but none that it emits later', () => {
  const leader = emitted();
  expect(leader.command('replace', 1)).toEqual([2, 0]);
  expect(settle(leader)).toHaveLength(1);
  expect(leader.query('outcomes')).toEqual(Array(2).fill(ended('cancelled', false)[0]));
});

test('a timer cancels a running attempt, which is aborted and frees its slot', () => {
  const leader = emitted();
  const [run] = settle(leader);
  leader.command('emit', 2);
  leader.command('alarm');
  leader.tick(5);
  expect(leader.aborted).toEqual([run.key]);
  expect(settle(leader)).toMatchObject([{ input: 2 }]);
  expect(leader.query('outcomes')).toEqual(ended('cancelled', true));
});

test('an attempt that is granted does not start after a cancellation', () => {
  const leader = emitted();
  leader.begin();
  leader.end();
  leader.command('cancel', 1);
  expect(outcomesOf(leader)).toEqual(ended('cancelled', true));
});

test('the signal is aborted, and a run that waits for its turn is not called', async () => {
  vi.useFakeTimers();
  const signals = [];
  const run = (_, { signal }) => new Promise(() => signals.push(signal));
  const leader = new Leading(definitionOf({ ...CANCELLABLE, run }), true);
  for (const wait of [1, 0]) {
    leader.command('emit', 1);
    settle(leader);
    if (wait > 0) await vi.advanceTimersByTimeAsync(wait);
    leader.command('cancel', 1);
    await vi.advanceTimersByTimeAsync(60_000);
  }
  expect(signals.map(({ reason }) => reason.name)).toEqual(['AbortError']);
  expect(outcomesOf(leader)).toHaveLength(2);
});

test.each(['on its way', 'refused'])('a result that is %s wins over a cancellation', (state) => {
  const outside = { broken: 'called' };
  const leader = emitted(CANCELLABLE, outside);
  settle(leader)[0].done({ result: 'paid' });
  if (state === 'refused') settle(leader);
  expect(leader.command('cancel', 1)).toBe(1);
  outside.broken = null;
  expect([outcomesOf(leader), leader.aborted]).toEqual([[{ result: 'paid' }], []]);
});

test.each([
  ['maxAge', { maxAge: 3000 }, 0],
  ['maxAttempts', { maxAttempts: 2 }, 0],
  ['cancelled', { maxAge: 3000 }, 1],
  ['cancelled', { maxAttempts: 2 }, 1],
])('a result that stays refused ends as %s with %j', (reason, bound, cancelled) => {
  const leader = emitted({ ...CANCELLABLE, ...bound }, { broken: 'called' });
  leader.end(settle(leader)[0], { result: 'odd' });
  expect(leader.command('cancel', cancelled)).toBe(cancelled);
  expect([settle(leader, 1000), settle(leader, 2000)]).toEqual([[], []]);
  expect(outcomesOf(leader)).toEqual(ended(reason, true));
});

const failing = (options) => ({ thrown: new EffectError('busy', options) });

test.each([
  [30_000, 30_000],
  [0.5, 100],
  [1e13, 86_400_000],
  [Infinity, 86_400_000],
  ...[Number.NaN, -5, 0, '7000', null].map((nonsense) => [nonsense, expect.closeTo(875, -3)]),
])('retryAfter %s delays the next attempt, also on another leader', (retryAfter, delay) => {
  const leader = emitted({});
  leader.end(settle(leader)[0], failing({ retryAfter }));
  leader.restart();
  const wait = leader.listed[0].dueAt - leader.date;
  expect([wait, settle(leader, wait - 1), settle(leader, 1).length]).toEqual([delay, [], 1]);
});

test('a mistyped option of EffectError is refused', () => {
  expect(() => failing({ finale: true })).toThrow('has no option finale');
  expect(() => failing({ final: 'true' })).toThrow('must be true or false');
});

test('maxAge comes before retryAfter', () => {
  const leader = emitted({ maxAge: 5000, onAbandoned: 'abandoned' });
  leader.end(settle(leader)[0], failing({ retryAfter: 60_000 }));
  leader.date += 5000;
  expect(outcomesOf(leader)).toEqual(ended('maxAge', true));
});

test('a final error ends its effect, also if another copy of the package has made it', () => {
  const thrown = Object.assign(new Error('gone', { cause: new Error('410') }), { final: true });
  thrown[Symbol.for('seedraft.EffectError')] = true;
  const leader = emitted();
  leader.end(settle(leader)[0], { thrown });
  expect(leader.listed).toMatchObject([
    { abandoned: { reason: 'final' }, error: 'Error: gone (Error: 410)' },
  ]);
  leader.restart();
  expect(outcomesOf(leader)).toEqual(ended('final', true));
});

test('a final error without onAbandoned ends its effect, and counts as a loss', () => {
  const leader = emitted({});
  leader.end(settle(leader)[0], failing({ final: true }));
  expect(outcomesOf(leader)).toEqual([]);
  expect(leader.machine.evaluation.builtIn().backlogs).toMatchObject([
    { abandoned: { effects: 1 } },
  ]);
});

test('a schema that lacks the reason final gets maxAttempts', () => {
  const reason = z.enum(['cancelled', 'maxAttempts', 'maxAge']);
  const leader = emitted(CANCELLABLE, { schema: z.looseObject({ reason }) });
  leader.end(settle(leader)[0], failing({ final: true }));
  expect(outcomesOf(leader)).toEqual(ended('maxAttempts', true));
});

test('an attempt that is granted during a handover is given back', () => {
  const leader = emitted({ maxAttempts: 1, onAbandoned: 'abandoned' });
  const { effects } = leader.machine.evaluation;
  leader.begin();
  effects.hold(true);
  leader.end();
  leader.begin();
  leader.proposed.pop().done(tryAgain(0));
  expect([effects.areRunning(), settle(leader), effects.areRunning()]).toEqual([true, [], false]);
  leader.restart();
  expect(settle(leader)).toMatchObject([{ attempt: 1 }]);
});

test('a result that waits for a pause wins over maxAge, and is no abandonment after failures', () => {
  const leader = emitted({ maxAge: 60_000, onAbandoned: 'called' });
  leader.end(settle(leader)[0], DOWN);
  const [second] = settle(leader, 5000);
  leader.paused = ['commands'];
  second.done({ result: 'paid' });
  for (const wait of [0, 60_000]) {
    leader.date += wait;
    leader.begin();
    for (const { command, done } of leader.proposed.splice(0)) {
      leader.evaluate([command]);
      const [answer] = leader.pending[0].results;
      leader.apply();
      done(answer);
    }
  }
  expect(leader.listed).toMatchObject([{ abandoned: { reason: 'maxAge' } }]);
  leader.paused = [];
  leader.date += 60_000;
  expect(outcomesOf(leader)).toEqual([{ result: 'paid' }]);
  expect(leader.machine.evaluation.builtIn().backlogs[0]?.abandoned).toBeUndefined();
});

test('nor are the failures of onAbandoned, for an effect that has never run', () => {
  const outside = { broken: 'abandoned' };
  const leader = emitted({ maxAge: 100, onAbandoned: 'abandoned' }, outside);
  leader.tick(100);
  settle(leader);
  expect(leader.listed).toMatchObject([{ failures: 1 }]);
  outside.broken = null;
  leader.date += 5000;
  expect(outcomesOf(leader)).toEqual(ended('maxAge', false));
  expect(leader.machine.evaluation.builtIn().backlogs[0]?.abandoned).toBeUndefined();
});

test('an earlier leader may have run the effect, and its late result is ignored', () => {
  const leader = emitted();
  const [run] = settle(leader);
  leader.restart();
  leader.command('cancel', 1);
  settle(leader);
  leader.end(run, { result: 'late' });
  expect(outcomesOf(leader)).toEqual(ended('cancelled', true));
});

test('after a restore, effects may have run until those that are emitted after the resume', () => {
  const leader = emitted();
  leader.isRestored = true;
  leader.tick(1);
  leader.isRestored = false;
  leader.date += 1;
  leader.command('emit', 2);
  leader.send({ effects: ['resume'] });
  leader.date += 1;
  leader.command('emit', 3);
  for (const key of [1, 2, 3]) {
    leader.date += 1;
    leader.command('cancel', key);
  }
  expect(outcomesOf(leader).map(({ mayHaveRun }) => mayHaveRun)).toEqual([true, true, false]);
});

function restore(leader) {
  leader.isRestored = true;
  leader.tick(1);
  leader.isRestored = false;
}

test.each([true, false])(
  'an effect at the end of a chain may have run after a restore: %s',
  (isRestored) => {
    const next = (name) => ({
      internal: true,
      input: anything,
      run: (_, { input }, { emit }) => void emit[name](input),
    });
    const leader = new Leading(
      defineMachine({
        state: () => ({ ended: table() }),
        effects: {
          reserve: { input: anything, run() {}, onResult: 'reserved' },
          check: { input: anything, run() {}, onResult: 'checked' },
          charge: { input: anything, run() {}, ...CANCELLABLE },
        },
        commands: {
          buy: { input: anything, run: (_, order, { emit }) => void emit.reserve(order) },
          reserved: next('check'),
          checked: next('charge'),
          cancel: { input: anything, run: (_, order, { cancel }) => cancel.charge(order) },
          abandoned: { internal: true, input: anything, run() {} },
        },
      }),
    );
    leader.command('buy', 1);
    if (isRestored) restore(leader);
    leader.send({ effects: ['resume'] });
    for (const _ of ['reserve', 'check']) {
      leader.date += 5;
      leader.end(leader.begin()[0], { result: null });
    }
    leader.command('cancel', 1);
    expect(JSON.stringify(leader.listed)).toContain(
      `"reason":"cancelled","mayHaveRun":${isRestored}`,
    );
  },
);

const pause = (leader) => leader.send({ effects: ['pause'] });

test.each([
  ['a restore', true, restore],
  ['a pause after a restore', true, (leader) => [restore(leader), pause(leader)]],
  ['a restore during a pause', true, (leader) => [pause(leader), restore(leader)]],
  ['a mere pause', false, pause],
])('an effect that is emitted during %s may have run: %s', (_, mayHaveRun, begin) => {
  const leader = new Leading(definitionOf());
  begin(leader);
  for (const key of [1, 2]) leader.command('emit', key);
  leader.command('cancel', 1);
  leader.send({ effects: ['resume'] });
  leader.command('cancel', 2);
  expect(outcomesOf(leader)).toEqual(Array(2).fill({ reason: 'cancelled', mayHaveRun }));
});

test('a timer that was due before the resume may have run', () => {
  const leader = new Leading(definitionOf());
  restore(leader);
  leader.paused = ['timers'];
  leader.command('schedule', [leader.date, leader.date + 1]);
  leader.send({ effects: ['resume'] });
  leader.paused = [];
  leader.restart();
  leader.tick(10);
  for (const key of [0, 1]) {
    leader.date += 1;
    expect(leader.command('cancel', key)).toBe(1);
  }
  expect(outcomesOf(leader).map(({ mayHaveRun }) => mayHaveRun)).toEqual([true, false]);
});

test.each([
  ['fail', { maxAttempts: 1 }, (leader, run) => leader.end(run, DOWN)],
  ['hang', { maxAge: 100 }, () => {}],
])('runs that %s are reported, although their effects are abandoned', (_, bound, end) => {
  const leader = new Leading(definitionOf({ ...bound, onAbandoned: 'abandoned' }));
  const { machine } = leader;
  vi.useFakeTimers({ now: START });
  const problems = [1, 2, 3].map((input) => {
    leader.command('emit', input);
    end(leader, settle(leader)[0]);
    settle(leader, 100);
    return describeFailingEffects({ machine });
  });
  expect(leader.listed).toEqual([]);
  expect(problems).toEqual([null, null, expect.stringContaining('call are being abandoned')]);
  expect(machine.evaluation.builtIn().backlogs).toMatchObject([{ waiting: 0, failedRuns: 3 }]);

  vi.setSystemTime(leader.date + 600_000);
  expect(describeFailingEffects({ machine })).toBe(null);
  vi.setSystemTime(leader.date);
  leader.command('emit', 4);
  leader.end(settle(leader)[0], { result: 'sent' });
  expect(describeFailingEffects({ machine })).toBe(problems[2]);
  expect(leader.chunks().flat().join()).not.toContain('backlog');
});

test('effects that are retried are reported beside those that are abandoned', () => {
  const leader = new Leading(definitionOf({ maxAttempts: 1, onAbandoned: 'abandoned' }));
  vi.useFakeTimers({ now: START });
  leader.command('emitOther');
  for (const input of [1, 2, 3, 4]) {
    leader.command('emit', input);
    for (const run of settle(leader, 60_000)) leader.end(run, DOWN);
  }
  settle(leader);
  expect(describeFailingEffects({ machine: leader.machine })).toMatch(
    /^Effects of call are being abandoned.* All runs of other keep failing/,
  );
});

test("one owner's abandoned effects are reported steadily, while another's succeed", () => {
  const effect = { maxAttempts: 3, owner: (input) => input, onAbandoned: 'abandoned' };
  const leader = new Leading(definitionOf(effect));
  const { machine } = leader;
  vi.useFakeTimers({ now: START });
  const problems = new Set();
  for (let round = 0; round < 2; round += 1) {
    leader.command('emit', 'dead');
    for (let attempt = 1; attempt <= 3; attempt += 1) leader.end(settle(leader, 5000)[0], DOWN);
    problems.add(describeFailingEffects({ machine }) === null);
    leader.command('emit', 'healthy');
    leader.end(settle(leader)[0], { result: 'sent' });
    settle(leader);
    expect(leader.listed).toEqual([]);
    expect(describeFailingEffects({ machine })).toMatch(/^Effects of call are being abandoned/);
    expect(describeFailingEffects({ machine })).not.toContain('dead');
  }
  expect([...problems]).toEqual([false]);
  expect(machine.evaluation.builtIn().backlogs).toMatchObject([
    { failedRuns: 0, abandoned: { effects: 2 } },
  ]);
  const told = leader.reports.filter(({ effect }) => effect?.owner === 'dead').slice(0, 4);
  expect(told.map(({ effect, bound }) => bound ?? effect.isLastAttempt)).toEqual([
    false,
    false,
    true,
    'maxAttempts',
  ]);

  vi.setSystemTime(leader.date + 600_000);
  expect(describeFailingEffects({ machine })).toBe(null);
});

test('maxAttempts counts failed attempts and those of lost leaders, also after a retry', () => {
  const leader = emitted({ maxAttempts: 3, onAbandoned: 'abandoned' });
  const [first] = settle(leader);
  leader.restart();
  const [second] = settle(leader);
  // The late report of the first attempt says nothing about the second.
  leader.end(first, DOWN);
  expect(leader.listed).toMatchObject([{ attempts: 2, failures: 0 }]);
  leader.end(second, DOWN);
  leader.send({ effects: ['retry', [first.key]] });
  const [third] = settle(leader);
  expect([first, second, third].map(({ attempt }) => attempt)).toEqual([1, 2, 3]);
  leader.end(third, DOWN);
  expect(outcomesOf(leader)).toEqual(ended('maxAttempts', true));
});

test.each(['leader', 'grant'])('one attempt stays one if its %s is lost', (lost) => {
  const leader = emitted({ maxAttempts: 1, onAbandoned: 'abandoned' });
  if (lost === 'leader') {
    expect(settle(leader)).toHaveLength(1);
    leader.restart();
  } else {
    leader.begin();
    const [{ command, done }] = leader.proposed.splice(0);
    leader.send(command);
    done(undefined);
  }
  leader.date += 100;
  expect(outcomesOf(leader)).toEqual(ended('maxAttempts', true));
});

test('maxAge ends a running attempt, and an effect that waits for a slot', () => {
  const leader = emitted({ maxAge: 5000, onAbandoned: 'abandoned' });
  const [run] = settle(leader);
  leader.command('emit', 2);
  expect([settle(leader, 4999), leader.machine.effects.dueAt]).toEqual([[], START + 5000]);
  leader.date += 1;
  const mayHaveRun = outcomesOf(leader).map((outcome) => `${outcome.reason} ${outcome.mayHaveRun}`);
  expect([mayHaveRun.sort(), leader.aborted]).toEqual([['maxAge false', 'maxAge true'], [run.key]]);
});

test('an abandonment whose command fails is retried, also by code that lacks the command', () => {
  const leader = emitted(CANCELLABLE, { broken: 'abandoned' });
  leader.command('cancel', 1);
  settle(leader);
  leader.restart(definitionOf({}));
  expect([settle(leader, 1000), leader.listed]).toMatchObject([
    [],
    [{ failures: 2, error: expect.stringContaining('effects.call.onAbandoned') }],
  ]);
  leader.restart(definitionOf());
  leader.date += 2000;
  expect(outcomesOf(leader)).toEqual(ended('cancelled', false));
});

test('a result that cannot be sent does not hold back the abandonment', () => {
  const leader = emitted();
  leader.end(settle(leader)[0], { result: new Response() });
  expect([settle(leader, 1000), leader.listed]).toMatchObject([[], [{ failures: 2 }]]);
  leader.command('cancel', 1);
  expect(outcomesOf(leader)).toEqual(ended('cancelled', true));
});

test('a result command does not cancel its own effect', () => {
  const leader = emitted(CANCELLABLE, { cancelsOwn: true });
  leader.end(settle(leader)[0], { result: 'paid' });
  expect(outcomesOf(leader)).toEqual([0]);
});

test('an effect without bounds counts its attempts too, and needs no grant', () => {
  const leader = emitted({});
  const attempts = [1, 2, 3].map(() => {
    const [run] = leader.begin();
    leader.end(run, DOWN);
    leader.send({ effects: ['retry', [run.key]] });
    return run.attempt;
  });
  expect(attempts).toEqual([1, 2, 3]);
});

test('an effect from below feature level 6 cannot be cancelled, and gets its bounds when it fails', () => {
  const leader = new Leading(definitionOf({ ...CANCELLABLE, maxAttempts: 1 }));
  leader.emitBelowLevel6('call', 1);
  expect(leader.command('cancel', 1)).toBe(0);
  leader.end(settle(leader, 10_000)[0], DOWN);
  expect(outcomesOf(leader)).toEqual(ended('maxAttempts', true));
});

test('a wrong use of cancel names its remedy', () => {
  const leader = emitted();
  expect(leader.command('cancelOther', 1).details).toContain('add cancelBy and onAbandoned');
  expect(leader.command('cancel', {}).details).toContain('the key of cancel.call must be');
  expect(leader.command('emit', {}).details).toContain('the key of effects.call.cancelBy must be');
});

test('an input that onAbandoned could not take is refused when it is emitted', () => {
  const leader = new Leading(definitionOf({ maxAge: 1, onAbandoned: 'abandoned' }));
  const nested = (depth) => Array.from({ length: depth }).reduce((inner) => [inner], 0);
  expect(leader.command('emit', nested(256))).toMatchObject({
    details: expect.stringMatching(/nested/),
  });
  leader.command('emit', nested(255));
  settle(leader, 1);
  expect(leader.query('outcomes')).toMatchObject([{ reason: 'maxAge' }]);
});

test('a result that cannot be sent uses up the attempts, without another run', () => {
  const leader = emitted({ maxAttempts: 3, onAbandoned: 'abandoned' });
  leader.end(settle(leader)[0], { result: new Response() });
  expect([settle(leader, 300_000), settle(leader, 300_000)]).toEqual([[], []]);
  expect(leader.query('outcomes')).toEqual([{ reason: 'maxAttempts', mayHaveRun: true }]);
});

test("one owner's refused results hold back only that owner, until they are accepted", () => {
  const outside = { broken: 'called' };
  const leader = new Leading(definitionOf({ owner: (input) => input }, outside));
  const startedInputs = (milliseconds) =>
    settle(leader, milliseconds).map((attempt) => {
      leader.end(attempt, { result: 'x'.repeat(outside.broken ? 1_000_000 : 1) });
      return attempt.input;
    });
  for (let count = 0; count < 35; count += 1) leader.command('emit', 'noisy');
  for (let count = 0; count < 34; count += 1) expect(startedInputs()).toEqual(['noisy']);
  leader.command('emit', 'quiet');
  expect([startedInputs(), startedInputs()]).toEqual([['quiet'], []]);
  outside.broken = undefined;
  expect(startedInputs(2000)).toEqual(['noisy']);
});

test('cancel takes a limit, so that any number of effects can be cancelled', () => {
  const leader = emitted();
  for (const _ of [2, 3]) leader.command('emit', 1);
  expect([1, 2, 3].map(() => leader.command('cancelTwo', 1))).toEqual([2, 1, 0]);
});
