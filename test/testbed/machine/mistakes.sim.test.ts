/** Proves: each kind of mistake in a machine is found, and its violation names the cause. */

import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { defineMachine, reject, scenarioTests, simulate, table } from 'seedraft';
import { machineCommands, runCommands } from 'seedraft/fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { MACHINE_CHECKS } from '../../../packages/testbed/src/machine/checks/checks.ts';
import { inOwnTask } from '../../../packages/testbed/src/machine/checks/promises.ts';
import {
  booking,
  runOf,
  SAMPLED,
  SEATS,
  SHORT,
  seatsWith,
  seatTable,
} from '../../machine/fixtures.ts';
import { temporaryFolder } from '../../tools/members/embedded.ts';
import { runDetails } from '../../tools/run-details.ts';
import { withSomeSeed } from '../../tools/seeds.ts';
import { withoutFile } from '../without-file.ts';

const README = new URL('../../../packages/testbed/src/machine/README.md', import.meta.url);
const HERE = expect.stringMatching(/^mistakes\.sim\.test\.ts:\d+:\d+$/);
const BOOK = expect.stringMatching(
  /^book\(\{"seat":\d+,"guest":".*"\}\)( by a visitor)?( with the key "key\d+")?$/,
);
const MAIL = expect.stringMatching(/^the effect [\da-f]{8}, mail\(\d+\)$/);
const invariants = {
  'one seat a guest': ({ seats }) => new Set(seats.values()).size === seats.size,
};

/** Each booking emits the effect `mail`. */
const mailing = (effect, input = z.unknown()) =>
  seatTable(
    {
      ...booking((_, { seat }, { emit }) => emit.mail(seat)),
      mailed: { input, internal: true, run() {} },
    },
    { effects: { mail: { input: z.int(), run: (_, { key }) => key, ...effect } } },
  );

function withModuleCounter() {
  let next = 0;
  return seatsWith(booking(({ seats }, { seat }) => void seats.set(seat, ++next)));
}

function withModuleList() {
  const waiting = [];
  const wait = { input: z.string(), run: (_, guest) => void waiting.push(guest) };
  return seatsWith({ wait }, { queries: { waiting: () => waiting.length } });
}

function withSharedDefault(isChanged = true) {
  const access = z.object({ roles: z.array(z.string()) }).default({ roles: [] });
  return defineMachine({
    state: () => ({ users: new Map() }),
    commands: {
      join: {
        input: z.object({ id: z.int().min(0).max(3), access }),
        run: ({ users }, { id, access }) => void users.set(id, access),
      },
      promote: ({ users }) => void (isChanged && users.get(0)?.roles.push('admin')),
    },
  });
}

function withWeakMap() {
  const counts = new WeakMap();
  return seatsWith(booking((state) => counts.set(state, (counts.get(state) ?? 0) + 1).get(state)));
}

function withToggle(alsoRuns = () => {}) {
  let flag = false;
  const toggle = () => {
    alsoRuns();
    flag = !flag;
    return flag;
  };
  return seatsWith(booking(toggle));
}

function withSharedState() {
  const state = SEATS.state();
  return seatsWith({}, { state: () => state });
}

function withSharedPart() {
  const seats = new Map();
  return seatsWith({}, { state: () => ({ seats }) });
}

function withSharedFlag() {
  const flags = { isRead: false };
  return defineMachine({
    state: () => ({ flags }),
    commands: { refuse: () => reject('NO') },
    queries: { read: () => void Object.assign(flags, { isRead: true }) },
  });
}

const timers = (run) => ({ sweep: { at: ({ seats }) => (seats.size > 1 ? 0 : undefined), run } });

const MISTAKES = [
  [
    'a query that breaks a rule',
    () => ({
      machine: seatTable(),
      rules: { few: ({ f, result }) => f !== 'taken' || result.size < 2 },
    }),
    'rule onStep',
    { operation: 'taken()', rule: 'few' },
    /^taken\(\) broke the rule "few"\. Its answer: Set \{/,
  ],
  [
    'a command that breaks a rule',
    () => ({
      machine: seatTable(),
      rules: { grows: ({ before, after }) => after.seats.size >= before.seats.size },
    }),
    'rule onStep',
    { rule: 'grows' },
    /^cancel\(\d+\).* broke the rule "grows"/,
  ],
  [
    'local time',
    () => seatsWith(booking((_, { seat }) => new Date(Date.UTC(2030, 0, seat)).getDay())),
    'host afterStep',
    { operation: BOOK, path: 'the result' },
    /on a host with UTC and en-US, and \d on one with UTC-9:30/,
  ],
  [
    'local time in the initial state',
    () => seatsWith({}, { state: () => ({ ...SEATS.state(), opens: new Date(0).getHours() }) }),
    'host onStart',
    { operation: 'state()', path: 'state.opens' },
    /is 0 on a host with UTC and en-US, and 14 on one with UTC\+14/,
  ],
  [
    'a changed built-in object',
    () => seatsWith(booking((state, { seat }) => void Object.assign(state.constructor, { seat }))),
    'prototype onThrow',
    { operation: BOOK, path: 'Object.seat' },
    /which the whole process shares/,
  ],
  [
    'a broken invariant',
    () => seatsWith({}, { invariants }),
    'invariant onState',
    {
      invariant: 'one seat a guest',
      operation: BOOK,
      state: expect.stringMatching(/Map \{\d+ => "/),
    },
    /^book\(.*\) broke the invariant "one seat a guest"\. State: \{"seats":Map/,
  ],
  [
    'an invariant that a timer breaks',
    () =>
      seatsWith(
        {},
        {
          timers: timers((state) => Object.assign(state, { seats: new Map([[0, 'nobody']]) })),
          invariants: { 'seats count from 1': ({ seats }) => !seats.has(0) },
        },
      ),
    'invariant onState',
    { invariant: 'seats count from 1', operation: 'the timer sweep' },
    /^the timer sweep broke/,
  ],
  [
    'an invariant that never held',
    () => seatsWith({}, { invariants: { full: ({ seats }) => void seats.size } }),
    'invariant onState',
    { invariant: 'full', operation: 'state()' },
    /must return true or false, and this one returned undefined/,
  ],
  [
    'a reducer',
    () =>
      defineMachine({
        state: () => ({ total: 0 }),
        commands: { add: { input: z.int(), run: ({ total }, n) => ({ total: total + n }) } },
      }),
    'reducer afterStep',
    { path: 'state.total', expected: '0' },
    /^add\(-?\d+\) returned a new state, with state\.total from 0 to .* in place/,
  ],
  [
    'a clock',
    () => seatsWith(booking(({ seats }, { seat }) => void seats.set(seat, Date.now()))),
    'ambient onThrow',
    { operation: BOOK, location: HERE },
    /called Date\.now\(\) at mistakes\.sim\.test\.ts.* cluster time/,
  ],
  [
    'randomness in a query',
    () => seatsWith({}, { queries: { any: () => Math.random() } }),
    'ambient onThrow',
    { operation: 'any()', location: HERE },
    /called Math\.random\(\)/,
  ],
  [
    'a counter in the module',
    withModuleCounter,
    'module-state onMismatch',
    { operation: BOOK, path: expect.stringMatching(/^state\.seats\.get\(\d+\)$/) },
    /Likely cause: module state/,
  ],
  [
    'a list in the module, which only a query reads',
    withModuleList,
    'module-state beforeStep',
    { operation: 'waiting()' },
    /^waiting\(\) returned \d+ at first, and \d+ when it is repeated.*module state/,
  ],
  [
    'a default of a schema, which the state holds and a command changes',
    withSharedDefault,
    'module-state onThrow',
    { path: 'input.access.roles' },
    /changed an object that the schema of join returns as input\.access\.roles .*\.default\(\(\) =>/,
  ],
  [
    'a toggle in the module',
    withToggle,
    'module-state onMismatch',
    { operation: BOOK, expected: 'true', actual: 'false' },
    /Likely cause: module state/,
  ],
  [
    'a toggle beside a harmless use of the time zone',
    () => withToggle(() => new Date(0).getDay()),
    'module-state beforeStep',
    { operation: BOOK, path: 'the result' },
    /returned (true|false) at first/,
  ],
  [
    'an initial state that members share',
    withSharedState,
    'module-state onStart',
    { operation: 'state()' },
    /returned the same object twice/,
  ],
  [
    'a part of the initial state that members share',
    withSharedPart,
    'module-state onMismatch',
    { operation: 'state()', path: expect.stringMatching(/^state\.seats\.get\(\d+\)$/) },
    /state\(\) must create everything anew/,
  ],
  [
    'a shared part of the state that changes between two steps',
    withSharedFlag,
    'module-state afterStep',
    { path: 'state.flags.isRead' },
    /Likely cause: module state/,
  ],
  [
    'state outside the snapshot',
    withWeakMap,
    'snapshot onMismatch',
    { operation: BOOK, expected: '1', actual: '2' },
    /Likely cause: state outside the snapshot/,
  ],
  [
    'an exception',
    () => seatsWith(booking(({ seats }, { seat }) => seats.get(seat).length)),
    'exception onThrow',
    { operation: BOOK, location: HERE },
    /threw TypeError: Cannot read properties of undefined .* at mistakes\.sim\.test\.ts/,
  ],
  [
    'a timer that stays due',
    () => seatsWith({}, { timers: timers(() => {}) }),
    'exception onThrow',
    { operation: 'the timer sweep' },
    /stays due after it has run.*returns a later time or undefined\.$/,
  ],
  [
    'a state that cannot be stored',
    () => seatsWith(booking(({ seats }, { seat }) => void seats.set(seat, new (class Guest {})()))),
    'value onThrow',
    { operation: BOOK, path: expect.stringMatching(/^state\.seats\.get\(\d+\)$/) },
    /cannot be stored: it is an instance of Guest/,
  ],
  [
    'a result that cannot be stored',
    () => seatsWith({}, { queries: { all: ({ seats }) => ({ keys: seats.keys() }) } }),
    'value onThrow',
    { operation: 'all()', path: 'result.keys' },
    /result\.keys cannot be stored/,
  ],
  [
    'a change before a rejection',
    () => seatsWith(booking(({ seats }, { seat }) => seats.set(seat, 'x') && reject('FULL'))),
    'rejection afterStep',
    { operation: BOOK, expected: 'absent', actual: '"x"' },
    /was rejected with FULL, but changed state\.seats\.get\(\d+\) from absent to "x"/,
  ],
  [
    'a query that changes the state',
    () => seatsWith({}, { queries: { reset: ({ seats }) => seats.clear() } }),
    'query afterStep',
    { operation: 'reset()', actual: 'absent' },
    /^The query reset\(\) changed state\.seats\.get/,
  ],
  [
    'a changed meaning in an upgrade',
    () => ({
      before: seatsWith(),
      machine: seatsWith(booking(({ seats }, { seat, guest }) => seats.set(seat, guest).size)),
    }),
    'upgrade onMismatch',
    { operation: BOOK, actual: expect.stringMatching(/^rejected: TAKEN/) },
    /^The upgrade changes how an operation behaves.*Put the new behaviour into a new command/,
  ],
  [
    'a new field without migrate',
    () => ({
      before: seatsWith(),
      machine: seatsWith({}, { state: () => ({ seats: new Map(), waiting: [] }) }),
    }),
    'upgrade onStart',
    { operation: 'state()' },
    /state\.waiting is \[\] in the current version, and absent .* Raise version/,
  ],
  [
    'a new version without migrate',
    () => ({ before: seatsWith(), machine: seatsWith({}, { version: 2 }) }),
    'upgrade onThrow',
    { operation: 'migrate()' },
    /cannot open a snapshot of the earlier one: .* add migrate/,
  ],
  [
    'an index whose function has changed without a new version',
    () => ({
      before: seatTable({}, {}, () => table().index('guest', (guest) => guest.length)),
      machine: seatTable({}, {}, () => table().index('guest', (guest) => -1 - guest.length)),
    }),
    'index onRows',
    { path: expect.stringMatching(/^state\.seats\.get\(\d+\)$/) },
    /the index seats\.guest has .* under \d+, but its function returns -\d+\. .* Raise version/,
  ],
  [
    'a key that is too long',
    () => seatTable(booking(({ seats }, { seat }) => void seats.set('x'.repeat(1001), seat))),
    'limit onThrow',
    { operation: BOOK },
    /exceeded a limit: a key of seats has more than 1,000 characters/,
  ],
  [
    'a write after an await',
    () =>
      seatTable(
        booking(({ seats }, { seat }) => void [seat].map(async (one) => seats.set(one, await 'x'))),
      ),
    'promise onThrow',
    { operation: BOOK },
    /a promise that it had left behind failed with Error: the state can be used only until/,
  ],
  [
    'a Date of the cluster time',
    () => seatsWith(booking((_, __, { time }) => new Date(time))),
    'date onThrow',
    { operation: BOOK },
    /made a Date of the cluster time, which is in 1970, at mistakes/,
  ],
  [
    'a cache beside a table',
    () => {
      const seen = new Set();
      return seatTable(booking((_, { seat }) => seen.has(seat) || !seen.add(seat)));
    },
    'transaction onMismatch',
    { operation: BOOK, path: 'the result' },
    /returned true on the committed rows, and false on the member that ran it/,
  ],
  [
    'an effect that assumes exactly once',
    () => mailing({ run: (_, { signal }) => signal }),
    'idempotent onEffect',
    { operation: MAIL, effect: 'mail' },
    /twice, .*: n\d ran it, .*, and n\d ran it again\. .* Pass the key .* idempotent: true/,
  ],
  [
    "a command that refuses its effect's input",
    () => mailing({ onResult: 'mailed' }, z.object({ input: z.string(), result: z.boolean() })),
    'effect onEffect',
    { operation: MAIL },
    /the schema of mailed refuses it \(input\.input: /,
  ],
  [
    'an effect that is removed while some wait',
    () => ({ before: mailing({ concurrency: 1 }), machine: seatTable() }),
    'upgrade onEffect',
    { operation: MAIL },
    /would wait for ever: this version has no effect mail/,
  ],
];

/** By a name such as `invariant onState`. */
const HOOKS = new Map(
  MACHINE_CHECKS.flatMap((check) =>
    Object.keys(check)
      .filter((hook) => typeof check[hook] === 'function')
      .map((hook) => [`${check.id.replace('MACHINE.', '')} ${hook}`, { check, hook }]),
  ),
);

test('every hook of every check has a mistake that it finds, and is in the README', () => {
  expect(new Set(MISTAKES.map(([, , name]) => name))).toEqual(new Set(HOOKS.keys()));

  const rows = readFileSync(README, 'utf8').matchAll(/^\| `(\w+)` \|.*\| (.*) \|$/gm);
  const listed = [...rows].flatMap(([, hook, ids]) => ids.split(', ').map((id) => `${id} ${hook}`));
  expect(new Set(listed)).toEqual(new Set(HOOKS.keys()));
});

test.each(MISTAKES)('%s', (_, ...mistake) => inOwnTask(() => expectFinding(...mistake)));

function expectFinding(create, name, finding, sentence) {
  const { check, hook } = HOOKS.get(name);
  const spy = vi.spyOn(check, hook);
  onTestFinished(() => spy.mockRestore());
  // Try several seeds, since the order of the calls decides which check sees the mistake first.
  const failed = withSomeSeed(`a finding of ${name}`, 1, (seed) => {
    spy.mockClear();
    const result = runOf(create(), seed);
    return spy.mock.results.at(-1)?.value ? result : null;
  });
  expect(failed).toMatchObject({
    verdict: 'violation',
    rule: 'MACHINE',
    check: check.id,
    finding,
    sentence: expect.stringMatching(sentence),
    subject: { members: [expect.stringMatching(/^n\d$/)] },
  });
  expect(spy).toHaveLastReturnedWith(expect.objectContaining(finding));
  const sampled = (seed) => simulate(create(), SAMPLED, seed).check;
  expect(withSomeSeed('a failure with sampled checks', 1, sampled)).toBe(check.id);
}

const later = (callback) => void Promise.resolve().then(callback);

test.each([
  [
    'a late write whose error is caught',
    seatTable,
    ({ seats }) =>
      void Promise.resolve()
        .then(() => seats.set(1, 'x'))
        .catch(() => {}),
    'MACHINE.promise',
  ],
  [
    'a late change of a row',
    seatTable,
    ({ seats }) => {
      const row = seats.getOrInsert(1, { guests: 0 });
      later(() => (row.guests += 1));
    },
    'MACHINE.promise',
  ],
  [
    'a late write without tables',
    seatsWith,
    ({ seats }, { seat }) => later(() => seats.set(seat, 'x')),
    'MACHINE.promise',
  ],
  ['a stray error', seatsWith, () => void Promise.reject(new Error('stray')), 'MACHINE.promise'],
  [
    'a handler that returns it',
    seatTable,
    ({ seats }) => Promise.resolve().then(() => seats.set(1, 'x')),
    'MACHINE.exception',
  ],
  ['a callback that reads the clock', seatTable, () => later(() => Date.now()), undefined],
  ['an error that is handled', seatsWith, () => void Promise.reject(1).catch(() => {}), undefined],
])('a promise of a handler: %s', async (_, machineWith, run, check) => {
  const result = await inOwnTask(() => runOf(machineWith(booking(run))));
  expect([result.verdict, result.check]).toEqual([check ? 'violation' : 'pass', check]);
});

test('a wrong answer is found by an own model, and only by that', () => {
  const machine = seatsWith({}, { queries: { free: ({ seats }) => 50 - Math.min(seats.size, 2) } });
  const model = {
    state: SEATS.state,
    commands: { book: SEATS.commands.book.run, cancel: SEATS.commands.cancel.run },
    queries: { free: ({ seats }) => 50 - seats.size },
  };
  expect(runOf(machine).verdict).toBe('pass');
  expect(runOf({ machine, model })).toMatchObject({
    rule: 'LIN',
    sentence: expect.stringMatching(/free\(\).* 48\b/),
  });
  expect(simulate({ machine, model }, SAMPLED, 1).rule).toBe('LIN');
});

test('a run that finds module state keeps its hash, so that it can be replayed and shrunk', () => {
  const machine = withModuleCounter();
  expect(runOf(machine).hash).toBe(runOf(machine).hash);
});

test('a default of a schema is harmless until it is changed, and then each run finds that', () => {
  expect(runOf(withSharedDefault(false)).verdict).toBe('pass');
  const machine = withSharedDefault();
  const [first, second] = withSomeSeed('a changed default', 1, (seed) => {
    const runs = [runOf(machine, seed), runOf(machine, seed)];
    return runs[0].verdict === 'pass' ? null : runs;
  });
  expect(second).toMatchObject({ hash: first.hash, sentence: first.sentence });
});

test('what is harmless raises no alarm: a metric, a shared constant, an invariant that sorts', () => {
  let calls = 0;
  const LIMITS = { most: 5 };
  const machine = defineMachine({
    state: () => ({ limits: LIMITS, list: [] }),
    commands: {
      add: { input: z.int(), run: ({ list, limits }, n) => ++calls && list.push(n) > limits.most },
    },
    invariants: { sortable: ({ list }) => list.sort().length >= 0 },
  });
  expect(runOf(machine)).toMatchObject({ verdict: 'pass' });
  expect(calls).toBeGreaterThan(100);
});

test('a result with the keys of the state is no mistake, if other commands change the state', () => {
  const preview = { input: z.int(), run: ({ seats }, n) => ({ seats: new Map(seats).set(n, '') }) };
  expect(runOf(seatsWith({ preview })).verdict).toBe('pass');
});

test('the failure of a test says what `fuzz` says', () => {
  const config = {
    machine: seatsWith({}, { queries: { free: () => 50 } }),
    model: {
      state: SEATS.state,
      commands: { book: SEATS.commands.book.run, cancel: SEATS.commands.cancel.run },
      queries: { free: ({ seats }) => 50 - seats.size },
    },
  };
  const options = { config: withoutFile(config), seeds: 1, out: temporaryFolder() };
  const [{ run }] = scenarioTests(SHORT, options);
  expect(run).toThrow(/^short, seed 1: .*\n {2}`free\(\)` returned 50; the model expects 4\d\n/);
});

test('fast-check shrinks a failure to its operations, and prints them', async () => {
  const machine = seatsWith({}, { invariants });
  const property = fc.property(machineCommands(), (all) => void runCommands(machine, all));
  const details = await runDetails(property);
  await expect(fc.assert(property)).rejects.toThrow(
    /Counterexample: \[book\(\{"seat":\d+,"guest":("\w*")\}\), book\(\{"seat":\d+,"guest":\1\}\)\]/,
  );
  expect(details.errorInstance.message).toMatch(/broke the invariant "one seat a guest"/);

  await fc.assert(
    fc.property(machineCommands(), (all) => void runCommands(seatsWith(), all)),
    { numRuns: 20 },
  );
});
