/** Proves what a unit test can do with `testMachine`, and what a rule gets. */
import assert from 'node:assert';
import { defineMachine, RejectedError, SimulationFailure, table, testMachine } from 'seedraft';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { booking, seatsWith, seatTable } from '../../machine/fixtures.ts';
import { blog } from './blog.ts';

const START = Date.UTC(2030, 0, 1, 12);

function signedUp(config = blog()) {
  const app = testMachine(config);
  const caller = app.commands.signUp('anna');
  return {
    app,
    caller,
    anna: app.as(caller),
    user: () => app.read(({ users }) => users.get(caller.id)),
  };
}

test('calls have callers, and are rejected as by a member', () => {
  const { app, anna, caller } = signedUp();
  expect(anna.commands.write()).toBe(1);
  expect(anna.queries.drafts()).toMatchObject([{ author: caller.id }]);
  expect(() => app.queries.drafts()).toThrow(RejectedError);
  expect(() => app.commands.signUp('ANNA')).toThrow('DUPLICATE_KEY');
  expect(() => app.commands.signUp(3)).toThrow('INVALID_INPUT');
  expect(app.commands.charged).toBeUndefined();
  expect(signedUp().caller).toEqual(caller);
});

test('an effect waits for the test, also after a failure, and takes one result', () => {
  const { app, anna, caller, user } = signedUp();
  anna.commands.subscribe();
  const [effect] = app.effects('charge');
  effect.fail();
  expect(app.effects('charge')).toMatchObject([{ key: effect.key, input: caller.id }]);
  expect(() => effect.resolve('yes')).toThrow('the schema of charged refuses it');
  effect.resolve(true);
  effect.resolve(false);
  expect([user().isPro, app.effects('charge')]).toEqual([true, []]);
});

test('advance runs each timer at its deadline, and a jump runs it late', () => {
  const tick = {
    at: ({ runs }) => runs.get(runs.size - 1) + 10,
    run: ({ runs }) => void runs.set(runs.size, Date.now()),
  };
  const app = testMachine(
    defineMachine({
      state: () => ({ runs: table().set(0, START) }),
      commands: { none() {} },
      timers: { tick },
    }),
  );
  app.advance(25);
  app.time += 100;
  expect(app.read(({ runs }) => Array.from(runs.values(), (time) => time - START))).toEqual([
    0, 10, 20, 125,
  ]);
  expect(Date.now()).not.toBe(app.time);
});

test('written rows get their indexes, timers and invariants, and an error undoes them', () => {
  const { app, caller, user } = signedUp();
  const change = (fields) => app.write(({ users }) => Object.assign(users.get(caller.id), fields));
  change({ isPro: true, end: START });
  expect(user()).toMatchObject({ isPro: false, end: null });
  expect(() => app.write(({ users }) => users.set('b', user))).toThrow('state.users.get("b")');
  expect(() => app.write(({ users }) => users.set('b', { name: 'anna' }))).toThrow('DUPLICATE_KEY');
  expect(() => app.read(({ users }) => users.clear())).toThrow('only commands');
  expect(app.read(({ users }) => users.size)).toBe(1);
  expect(() => change({ discount: 99 })).toThrow('write() broke the invariant "one discount"');
});

test('a handler runs once, and its exception is the cause of the failure', () => {
  const errors = [];
  const app = testMachine(
    seatTable(
      booking(() => {
        errors.push(new RangeError('no'));
        throw errors[0];
      }),
    ),
  );
  expect(() => app.commands.book({ seat: 1, guest: 'a' })).toThrow(
    expect.objectContaining({ name: SimulationFailure.name, cause: expect.any(RangeError) }),
  );
  expect([errors.length, app.commands.cancel(1)]).toEqual([1, false]);
});

test('an upgrade migrates the rows, and builds a new index', () => {
  const indexed = () => table().index('guest', ({ guest }) => guest);
  const machine = seatTable(
    {},
    { version: 2, migrate: { seats: (guest) => ({ guest }) } },
    indexed,
  );
  const app = testMachine({ machine, before: seatTable() }, { before: true });
  app.write(({ seats }) => Array.from({ length: 1200 }, (_, n) => seats.set(n, 'a')));
  app.upgrade();
  expect(app.read(({ seats }) => seats.by.guest.getAll('a').length)).toBe(1200);
  expect(() => app.upgrade()).toThrow('runs already');
});

test('a rule gets commands, rejections, queries and timers, with the rows before and after', () => {
  const steps = [];
  const note = ({ before, after, rejection, emitted: _, pending: __, ...step }) =>
    steps.push({ ...step, code: rejection?.code, sizes: [before.seats.size, after.seats.size] }) >
    0;
  const add = {
    input: z.string().default('a'),
    run: ({ seats }, guest) => seats.set(1, guest).size,
  };
  const timers = {
    clear: {
      at: ({ seats }) => (seats.size > 0 ? START + 5 : undefined),
      run: ({ seats }) => seats.clear(),
    },
  };
  const app = testMachine({ machine: seatTable({ add }, { timers }), rules: { note } });
  app.commands.add();
  expect(() => app.commands.book({ seat: 1, guest: 'b' })).toThrow('TAKEN');
  expect(() => app.commands.book('no step')).toThrow('INVALID_INPUT');
  app.queries.taken();
  app.advance(9);
  expect(steps).toEqual([
    {
      f: 'add',
      input: 'a',
      result: 1,
      time: START,
      sizes: [0, 1],
      changes: [{ table: 'seats', key: 1, after: 'a' }],
    },
    {
      f: 'book',
      input: { seat: 1, guest: 'b' },
      code: 'TAKEN',
      time: START,
      sizes: [1, 1],
      changes: [],
    },
    { f: 'taken', result: new Set([1]), time: START, sizes: [1, 1], changes: [] },
    {
      timer: 'clear',
      time: START + 5,
      sizes: [1, 0],
      changes: [{ table: 'seats', key: 1, before: 'a' }],
    },
  ]);
});

test.each([
  [() => {}, 'must return true or false for every step'],
  [({ caller }) => caller.id, 'the rule "wrong" for cancel(1) threw TypeError'],
  [({ after }) => after.seats.set(1, 'a'), 'only commands'],
  [async () => true, 'it returned a promise'],
])('a rule that is itself wrong fails (%#)', (wrong, message) => {
  expect(() => testMachine({ machine: seatTable(), rules: { wrong } }).commands.cancel(1)).toThrow(
    message,
  );
});

test('an invariant runs again only if a table that it reads has changed, or if it reads the clock', () => {
  const runsOf = (read) => {
    let runs = 0;
    const state = () => ({ seats: table(), other: table() });
    const app = testMachine(
      seatTable({}, { state, invariants: { counted: (one) => ++runs + read(one) > 0 } }),
    );
    app.commands.book({ seat: 1, guest: 'a' });
    return runs;
  };
  expect(
    [({ other }) => other.size, ({ seats }) => seats.size, () => Date.now()].map(runsOf),
  ).toEqual([1, 2, 2]);
});

test.each([
  [() => testMachine(seatsWith()), 'needs a definition with tables'],
  [() => testMachine(undefined), 'needs a definition with tables'],
  [
    () => testMachine(seatTable(), { before: true }),
    'needs a config that names the earlier version',
  ],
  [() => testMachine(seatTable()).as({ id: 1 }), 'has no caller'],
  [() => testMachine(blog()).as('ann').commands.write(), 'a caller must be an object'],
  [() => testMachine(blog()).effects('mail'), 'the definition has: charge'],
  [() => testMachine(blog()).advance(-1), 'only forward'],
  [() => Object.assign(testMachine(blog()), { seed: 'a' }), 'must be an integer'],
])('a mistake in a test is named (%#)', (action, message) => {
  expect(action).toThrow(message);
});

test('replay skips a last step that a fix has made impossible, with a note', () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  testMachine(blog()).replay((app) => {
    app.as(app.commands.signUp('anna')).commands.subscribe();
    app.effects('charge')[0]?.resolve(true);
    app.effects('charge')[0]?.resolve(true);
  });
  expect(warn.mock.calls.flat()).toEqual([
    'note: a step of the regression test was skipped, since the effect charge that the step refers to is not waiting',
  ]);
});

test('replay fails if an earlier step finds no effect, and its remedy passes', () => {
  const app = testMachine(blog());
  const calls = (app) => [app.effects('charge')[0]?.resolve(true), app.commands.signUp('anna')];
  const assertion = "assert.equal(app.effects('charge').length, 0);";
  expect(() => app.replay(calls)).toThrow(assertion);
  app.replay((app) => new Function('assert', 'app', assertion)(assert, app));
});

test('replay passes with a note if the last call is rejected, also after an assertion about the time', () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  testMachine(blog()).replay((app) => {
    const began = app.time;
    app.advance(5);
    assert.equal(app.time, began + 5);
    app.commands.signUp('anna');
    app.commands.signUp('ANNA');
  });
  expect(warn.mock.calls.flat()).toEqual([
    expect.stringContaining('note: the regression test ended with a rejection: signUp'),
  ]);
});

test.each([
  (app) => app.commands.signUp('bert'),
  (app) => app.replay((app) => app.commands.signUp('anna')),
  (app) => app.advance(1),
  (app) => (app.time += 1),
  (app) => app.effects('charge')[0]?.resolve(true),
])('replay fails if a call before %s is rejected, and its remedy passes', (later) => {
  const app = testMachine(blog());
  const calls = (app) => [app.commands.signUp('anna'), app.commands.signUp('ANNA'), later(app)];
  const assertion = "assert.throws(() => app.commands.signUp('ANNA'), { code: 'DUPLICATE_KEY' });";
  expect(() => app.replay(calls)).toThrow(assertion);
  expect(app.read(({ users }) => users.size)).toBe(1);
  app.replay((app) => new Function('assert', 'app', assertion)(assert, app));
});
