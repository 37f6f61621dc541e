/**
 * Proves: the search finds bugs of each kind, and shrinks them to steps that replay and that print
 * as a test. It keeps to what the user has ruled out, and clusters get past a login too.
 */
import { pbkdf2Sync } from 'node:crypto';
import { defineMachine, reject, scenarioTests, simulate, table } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import boxOffice from '../../machine/box-office.ts';
import { booking, SEATS, SHORT, seatsWith, seatTable } from '../../machine/fixtures.ts';
import shop from '../../machine/shop.ts';
import { temporaryFolder } from '../../tools/members/embedded.ts';
import { withoutFile } from '../without-file.ts';
import { blog, rules } from './blog.ts';
import { search } from './searching.ts';
import { create as tracker } from './tracker.ts';

const PASS = { verdict: 'pass', sentence: null, reason: null };
const correct = { machine: blog(), rules };
const acceptedOf = ({ handlers }, wanted) => handlers.find(({ name }) => name === wanted).accepted;
const rows = (commands, more = {}) =>
  defineMachine({ state: () => ({ rows: table(), last: 0 }), commands, ...more });

test.each([
  ['case', 'names differ', 2],
  ['literal', 'one discount', 3],
  ['late result', 'a subscription ends', 4],
  ['anyone deletes', 'only its author changes an article', 4],
  ['leak', 'drafts are private', 4],
  ['workflow', 'paid once', 15],
  ['page', 'no comment without its article', 54],
])('the bug "%s" breaks "%s" in %i steps, and so does its test', (bug, name, steps) => {
  const config = { machine: blog(bug), rules };
  const found = search(config, { size: 4000 });
  expect(found.sentence).toContain(`"${name}"`);
  expect(found.calls).toHaveLength(steps);
  expect(found.source.split('\n').length).toBeLessThan(25);
  expect(found.source).not.toContain('app.seed');
  expect(() => found.test(config)).toThrow(name);
  found.test(correct);

  const saved = { name: 'saved', calls: JSON.parse(JSON.stringify(found.calls)) };
  expect(simulate(config, saved, 'any')).toMatchObject({
    hash: found.hash,
    sentence: found.sentence,
  });
  expect(simulate(correct, saved, 'any')).toMatchObject(PASS);
});

test.each([
  ['the blog', correct, 500],
  ['a shop with a model and a migration', shop, 200],
  ['a box office with effects and a model', boxOffice, 200],
])('%s passes, with every handler, and the same in each run', (_, config, size) => {
  const result = search(config, { size });
  expect(result).toMatchObject(PASS);
  expect(result.handlers.filter(({ accepted }) => accepted === 0)).toEqual([]);
  const [one, same, other] = [1, 1, 2].map((seed) => search(config, { size: 20, seed }).hash);
  expect(one).toBe(same);
  expect(one).not.toBe(other);
});

test('a finding shows its calls, their rows and the origin of its caller', () => {
  const { diagnosis, source } = search(blog('late result'));
  const text = [...diagnosis.calls, ...diagnosis.details, source].join('\n');
  expect(text.replaceAll(/[\da-f-]{36}/g, 'ID')).toMatchInlineSnapshot(`
    "1. signUp("aaaa") -> {"id":"ID"}
         users.get("ID") = {"name":"aaaa","discount":0,"isPro":false,"end":null}
    2. subscribe() by {"id":"ID"}
         users.get("ID").end: null -> 2030-01-02T12:00Z
         emits charge("ID")
    3. wait 1 d; the timer expire runs
         users.get("ID").end: 2030-01-02T12:00Z -> null
    4. the effect charge("ID") returns true
         users.get("ID").isPro: false -> true
    Callers: "ID" is a key of users from step 1. If no real token can stand for such a caller, list the callers that exist in the config: callers: (state) => [...]
    testMachine(config).replay((app) => {
      const step1 = app.commands.signUp('aaaa');
      app.as({ id: step1.id }).commands.subscribe();
      app.advance(86_400_000);
      app.effects('charge')[0]?.resolve(true);
    });"
  `);
});

test('a bug behind a mailed code, a session and three parents is found', () => {
  expect(search(tracker('expiry-leaves-comments'), { size: 2000 }).finding.invariant).toBe(
    'a comment has its card',
  );
});

test.each([
  ['an id that the sign-up makes', correct, 'comment'],
  ['a code that an effect mails', tracker(), 'createOrg'],
])('the clients of a cluster log in with %s', (_, config, command) => {
  const result = simulate(
    config,
    { name: 'calm', cluster: { voters: 1 }, workload: { rate: 200, for: '3s' } },
    1,
  );
  expect(result).toMatchObject(PASS);
  expect(acceptedOf(result, command)).toBeGreaterThan(0);
});

test.each([
  [
    'a chain through its results',
    {
      add: {
        input: z.int().optional(),
        run: (state, parent) =>
          state.rows.set(++state.last, 1 + (state.rows.get(parent) ?? 0)) && state.last,
      },
    },
    (all) => all.every((depth) => depth < 60),
  ],
  [
    'keys that the client chooses',
    { add: { input: z.uuid(), run: (state, id) => void state.rows.set(id, 1) } },
    (all) => all.length < 200,
  ],
])('a burst makes %s', (_, commands, holds) => {
  const machine = rows(commands, {
    invariants: { small: (state) => holds([...state.rows.values()]) },
  });
  expect(search(machine, { size: 2000 }).check).toBe('MACHINE.invariant');
});

test('a command mostly gets a caller who has its role', () => {
  const ids = [...'abcdefghijkl'];
  const machine = defineMachine({
    state: () => ({ roles: table(), steps: 0 }),
    caller: { schema: z.object({ id: z.enum(ids) }), fromToken() {} },
    commands: Object.fromEntries([
      ['open', ({ roles }) => void ids.map((id) => roles.set(id, `role ${id}`))],
      ...ids
        .slice(0, 4)
        .map((id) => [
          id,
          (state, _, { caller }) =>
            state.roles.get(caller?.id ?? '') === `role ${id}`
              ? ++state.steps
              : reject('FORBIDDEN'),
        ]),
    ]),
  });
  const { rejected, accepted } = search(machine, { size: 200 }).handlers.find(
    ({ name }) => name === 'a',
  );
  expect(accepted).toBeGreaterThan(0.8 * rejected);
  expect(rejected).toBeGreaterThan(0);
});

test('keys that are paths grow into a tree', () => {
  const run = (state, path) => {
    const parent = path.slice(0, path.lastIndexOf('/'));
    if (state.rows.has(path) || (parent !== '' && !state.rows.has(parent))) return reject('NO');
    if (path.split('/').length > 5) throw new Error('too deep');
    state.rows.set(path, true);
  };
  const machine = rows({
    make: {
      input: z
        .string()
        .max(200)
        .regex(/^(\/\w+)+$/),
      run,
    },
  });
  expect(search(machine).calls).toHaveLength(5);
});

test('a stored date is waited for, although no timer is set to it', () => {
  const machine = rows({
    hold: (state, _, { time }) => void state.rows.set(1, { until: time + 123_456_789 }),
    use: (state, _, { time }) => time === state.rows.get(1)?.until && state.none.none,
  });
  expect(search(machine, { size: 400 })).toMatchObject({
    check: 'MACHINE.exception',
    simulatedMicros: 123_456_789_000,
  });
});

test('a timer that catches up each second does not use up the search', () => {
  const timers = {
    tick: {
      at: ({ last }) => last || undefined,
      run: (state) => void Object.assign(state, { last: state.last + 1000 }),
    },
  };
  const result = search(
    rows(
      { start: (state, _, { time }) => void Object.assign(state, { last: state.last || time }) },
      { timers },
    ),
    { size: 400 },
  );
  expect(result).toMatchObject(PASS);
  expect(acceptedOf(result, 'start')).toBeGreaterThan(1000);
});

test('any value survives in the printed test, and so does a rare random number', () => {
  const input = z.object({
    text: z.literal("::é\n'\\`"),
    big: z.bigint(),
    at: z.date(),
    'a map': z.map(z.int(), z.set(z.string())),
  });
  const machine = rows(
    {
      'set it': {
        input,
        run: (state, row) => void (Math.random() < 0.02 && state.rows.set(1, row)),
      },
    },
    { invariants: { empty: (state) => state.rows.size === 0 } },
  );
  const found = search(machine);
  expect(found.source).toMatch(/^[\n -~]*app\.seed = \d+;[\n -~]*$/);
  expect(() => found.test(machine)).toThrow(found.sentence);
});

test('examples, enums and the fields of a caller are never replaced', () => {
  const input = z.object({ code: z.string().meta({ examples: ['x', 'y'] }), free: z.string() });
  const run = (state, { code, free }, { caller }) => {
    if (
      !['x', 'y'].includes(code) ||
      (state.rows.get(caller?.id ?? 0)?.role ?? caller?.role) !== caller?.role
    )
      throw new Error(code);
    state.rows.set(caller?.id ?? 0, { role: caller?.role, code: free });
  };
  const caller = {
    schema: z.object({ id: z.string().min(1).max(9), role: z.enum(['user', 'admin']) }),
    fromToken() {},
  };
  expect(search(rows({ set: { input, run } }, { caller }))).toMatchObject(PASS);
});

test('a machine that trusts its callers fails for a made-up one, and passes once they are listed', () => {
  const commands = {
    signUp: (state) => void state.rows.set(crypto.randomUUID(), { visits: 0 }),
    visit: (state, _, { caller }) =>
      caller ? ++state.rows.get(caller.id).visits : reject('LOG_IN'),
  };
  const machine = rows(commands, {
    caller: { schema: z.object({ id: z.string().min(1) }), fromToken() {} },
  });
  expect(search(machine).diagnosis.details.at(-1)).toMatch(/is made up\. .* callers: \(state\)/);

  const callers = (state) => Array.from(state.rows.keys(), (id) => ({ id }));
  const workload = () => ({ next: (draw) => ({ f: draw.pick(['signUp', 'visit']) }) });
  for (const config of [
    { machine, callers },
    { machine, callers, workload },
  ]) {
    for (const result of [search(config, { size: 30 }), simulate(config, SHORT, 1)]) {
      expect(result).toMatchObject(PASS);
      expect(acceptedOf(result, 'visit')).toBeGreaterThan(10);
    }
  }
  const fewVisits = { few: ({ result }) => result !== 3 };
  expect(search({ machine, callers, rules: fewVisits }).calls).toHaveLength(4);
  const withImpossible = (state) => [{ id: '\ud800' }, { id: '' }, ...callers(state)];
  expect(search({ machine, callers: withImpossible })).toMatchObject(PASS);
  expect(search({ machine, callers: () => ['ann'] }).reason).toContain(
    'a list of objects with an id',
  );
});

test('a workload hands steps back, and its clients are restored at a checkpoint', () => {
  const workload = () => {
    let caller;
    return {
      next: (_, drawn) => (caller ? { ...drawn(), caller } : drawn('signUp')),
      learn({ f, result }) {
        if (f === 'signUp') caller ??= result;
      },
    };
  };
  const loggedIn = { 'logged in': ({ rejection }) => rejection?.code !== 'LOG_IN' };
  const config = { machine: blog(), workload, rules: loggedIn };
  for (const result of [search(config), simulate(config, SHORT, 1)]) {
    expect(result).toMatchObject(PASS);
    expect(acceptedOf(result, 'comment')).toBeGreaterThan(0);
  }
  expect(search({ machine: blog('literal'), workload }, { size: 1000 }).calls).toHaveLength(3);
  const wrong = () => ({ next: (_, drawn) => drawn('charged') });
  expect(search({ machine: blog(), workload: wrong })).toMatchObject({
    verdict: 'mistake',
    reason: expect.stringContaining('it got "charged"'),
  });
});

test('an upgrade may remove a query, add a field to callers, and rename one that a rule reads', () => {
  const id = z.string().min(1).max(9);
  const before = rows(
    { add: (state, _, { caller }) => void state.rows.set(++state.last, { by: caller?.id ?? '' }) },
    {
      caller: { schema: z.object({ id }), fromToken() {} },
      queries: { gone: { input: z.never(), run() {} } },
    },
  );
  const add = (state, _, { caller }) =>
    void state.rows.set(state.last, { owner: caller?.roles.join() ?? '' });
  const caller = { schema: z.object({ id, roles: z.array(id) }), fromToken() {} };
  const machine = rows(
    { add },
    { version: 2, caller, migrate: { rows: ({ by }) => ({ owner: by }) } },
  );
  const migrated = ({ changes }) => changes.every((change) => change.before?.by === undefined);
  const config = { before, machine, rules: { migrated } };
  for (const result of [search(config), simulate(config, SHORT, 1)])
    expect(result).toMatchObject(PASS);
});

test('a burst leaves examples alone, and a count is not drawn as a date', () => {
  const machine = rows({
    open: (state, _, { time }) => state.rows.set(++state.last, { time }) && state.last,
    pay: {
      input: z.int(),
      examples: [1, 2],
      run: (state, plan) => void state.rows.set('paid', [0, 1, 2][plan].toFixed() + state.last),
    },
    repeat: {
      input: z.object({ times: z.int().min(0) }),
      run: (_, { times }) => Array(times).length,
    },
  });
  expect(search(machine, { size: 300 })).toMatchObject(PASS);
});

test('a model of seedraft/check sees which client has called', () => {
  const model = {
    name: 'clients',
    initial: () => 0,
    key: String,
    isReadOnly: () => false,
    step: (state, { process, input }) => (input === process + 1 ? state : null),
  };
  const workload = (client) => ({ next: () => ({ f: 'cancel', input: client + 1 }) });
  expect(search({ machine: seatTable(), model, workload })).toMatchObject(PASS);
});

test('a model contradicts a wrong answer', () => {
  const model = {
    state: SEATS.state,
    commands: { book: SEATS.commands.book.run, cancel: SEATS.commands.cancel.run },
  };
  const machine = seatTable({
    cancel: { ...SEATS.commands.cancel, run: ({ seats }, seat) => seats.has(seat) },
  });
  const found = search({ machine, model });
  expect(found).toMatchObject({ rule: 'LIN', calls: { length: 3 } });
  expect(() => found.test({ machine, model })).toThrow('; the model expects');
  found.test({ machine: seatTable(), model });
});

test('an effect that ignores its key is run twice', () => {
  const mailing = (run) =>
    rows({ send: (_, __, { emit }) => emit.mail() }, { effects: { mail: { run } } });
  const found = search(mailing(() => {}));
  expect(found).toMatchObject({ check: 'MACHINE.idempotent', calls: { length: 3 } });
  expect(() => found.test(mailing(() => {}))).toThrow('twice');
  found.test(mailing((_, { key }) => key));
});

test('a failure that does not repeat is still reported, as module state', () => {
  let calls = 0;
  const found = search(rows({ count: (state) => ++calls === 200 && state.none.none }));
  expect(found).toMatchObject({
    verdict: 'violation',
    sentence: expect.stringContaining('module state'),
  });
});

test('a promise and a password hash get warnings, and the hash is not called often', () => {
  const bcrypt = { compareSync() {} };
  const hash = () => void pbkdf2Sync('a', 'b', 1, 8, 'sha256');
  const result = search(
    seatTable({
      hash,
      check: () => bcrypt.compareSync(),
      ...booking(() => void Promise.resolve()),
    }),
  );
  expect(result).toMatchObject(PASS);
  expect(result.warnings.toSorted()).toEqual([
    expect.stringMatching(/^the command book creates a promise/),
    expect.stringMatching(/^the command check calls compareSync\(\), which blocks/),
    expect.stringMatching(/^the command hash calls crypto\.pbkdf2Sync\(\), which blocks/),
  ]);
  expect(acceptedOf(result, 'hash')).toBeLessThan(20);
});

test('a test runner has the search, and prints its calls and its test', () => {
  const [{ run }] = scenarioTests('machine', {
    config: withoutFile(blog('literal')),
    seeds: 1,
    out: temporaryFolder(),
  });
  expect(run).toThrow(/seed 1\+search: .* 3\. redeem\("SPRING-30"\).*Keep it as a test/s);
});

test.each([
  [{ machine: seatsWith(), rules: {} }, /rules needs a definition with tables/],
  [{ machine: seatTable(), rules: [() => true] }, /a function for each name/],
  [
    { machine: seatTable(), callers: () => [] },
    /has callers, but the definition has no key caller/,
  ],
  [{ machine: blog(), callers: [] }, /callers must be a function/],
])('a config that cannot work says why (%#)', (config, message) => {
  expect(() => search(config)).toThrow(message);
});

test.each([
  [seatTable(), { f: 'bok' }, 'calls[0]: the operation bok is gone'],
  [seatTable(), { f: 'taken', caller: { id: 1 } }, 'is not a valid caller'],
  [seatTable(), { f: 'book', input: 3 }, 'the schema of book refuses 3'],
  [seatTable(), { f: 'book', input: { $no: 1 } }, 'calls[0].input'],
  [seatTable(), { upgrade: true }, 'needs an earlier definition as before'],
  [seatsWith(), { wait: 1 }, 'needs a definition with tables'],
])('written calls that cannot run are a mistake (%#)', (machine, call, reason) => {
  expect(simulate(machine, { name: 'written', calls: [call] }, 1)).toMatchObject({
    verdict: 'mistake',
    reason: expect.stringContaining(reason),
  });
});
