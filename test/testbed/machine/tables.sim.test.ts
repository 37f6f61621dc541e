/**
 * Proves: a definition with tables passes under faults against its model, ordinary code raises no
 * alarm, and mistakes are found. The first six tests catch the bugs in mutants/planted/tables.ts.
 */
import { randomBytes, randomInt, randomUUID } from 'node:crypto';
import * as fc from 'fast-check';
import { defineMachine, reject, table, violation } from 'seedraft';
import { machineCommands, runCommands } from 'seedraft/fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { Tree } from '../../../packages/machine/src/tables/rows/tree.ts';
import { Sessions } from '../../../packages/replica/src/sessions/sessions.ts';
import { FetchedSnapshot } from '../../../packages/replica/src/snapshots/fetched-snapshot.ts';
import { Execution } from '../../../packages/replica/src/state/execution.ts';
import { systemOf } from '../../../packages/testbed/src/config/define.ts';
import { defineScenario, record, scenarioToPlan, subjectOf } from '../../../sim/src/index.ts';
import { TABLE_LIMITS } from '../../../sim/src/plan/table-limits.ts';
import { booking, runOf, SEATS, SHORT, seatsWith, seatTable } from '../../machine/fixtures.ts';
import upgraded from '../../machine/shop.ts';
import {
  CROWDED,
  CUT_OFF,
  ROTTEN,
  ROTTEN_AND_READ,
  UPGRADE,
} from '../../machine/table-scenarios.ts';
import { runDetails } from '../../tools/run-details.ts';
import { withSomeSeed } from '../../tools/seeds.ts';
import { simulate } from '../../tools/struck.ts';
import { search } from '../search/searching.ts';

const shop = { machine: upgraded.machine, model: upgraded.model };
const PASS = { verdict: 'pass', sentence: null };

test('a migration and a rollback agree with the model, in memory and on disk', () => {
  const result = simulate(upgraded, UPGRADE, 2);
  expect(result).toMatchObject({ ...PASS, untested: [], faults: { rollback: expect.any(Number) } });
  expect(result.warnings).toBeUndefined();
});

test('a leader that is cut off leaves no trace of what it has evaluated', () => {
  expect(simulate(shop, CUT_OFF, 1)).toMatchObject(PASS);
});

test('an entry that was evaluated on another state has no effect', () => {
  // The session refuses most entries that land at another index, before their base is checked.
  const admit = vi.spyOn(Sessions.prototype, 'admit');
  const { execute } = Execution.prototype;
  const outcomes = [];
  vi.spyOn(Execution.prototype, 'execute').mockImplementation(function (envelope, index, done) {
    admit.mockClear();
    const outcome = execute.call(this, envelope, index, done);
    const isMisplaced = envelope.evaluated && envelope.evaluated[0] !== index;
    if (isMisplaced && admit.mock.results[0]?.value === 'execute') outcomes.push(outcome);
    return outcome;
  });
  onTestFinished(() => vi.restoreAllMocks());

  withSomeSeed('an admitted entry at another index', 3, (seed) => {
    expect(simulate(shop, CROWDED, seed)).toMatchObject(PASS);
    return outcomes.length > 0;
  });
  expect(outcomes).toEqual(outcomes.map(() => ({ refused: 'NOT_READY' })));
});

test('a leader stops at an old row from its disk', () => {
  const result = simulate(shop, ROTTEN, 3);
  expect(result).toMatchObject(PASS);
  expect(JSON.stringify(result)).toContain('STATE_DAMAGED');
});

test('a leader whose rows fail their check hands over, and fetches those of another member', () => {
  const fetches = vi.spyOn(FetchedSnapshot.prototype, 'ask');
  onTestFinished(() => fetches.mockRestore());
  withSomeSeed('a fetch', 1, (seed) => {
    expect(simulate(shop, ROTTEN_AND_READ, seed)).toMatchObject(PASS);
    return fetches.mock.calls.length > 0;
  });
});

test('a migration and a drill pass with the least limits', () => {
  const least = Object.entries(TABLE_LIMITS).map(([name, [value]]) => [name, value]);
  const cluster = { ...UPGRADE.cluster, tables: Object.fromEntries(least) };
  const result = simulate(upgraded, { ...UPGRADE, cluster, drill: true }, 2);
  expect(result).toMatchObject(PASS);
  expect(result.rules.L8).toBeGreaterThan(0);
});

test('timers and migrations pass with the limits that seeds draw', () => {
  for (const seed of [3, 4]) expect(simulate(upgraded, 'swarm', seed)).toMatchObject(PASS);
});

test('a migration ends under a steady load', () => {
  const scenario = {
    name: 'steady upgrade',
    cluster: { voters: 3, tables: { migratedRows: 1 } },
    workload: { clients: 3, rate: 60, for: '3s' },
    steady: 'writes',
    faults: [{ at: '1200ms', snapshot: 'leader' }],
  };
  withSomeSeed('a migration in a sample', 1, (seed) => {
    const result = simulate(upgraded, scenario, seed);
    expect(result).toMatchObject(PASS);
    return result.notes['held:migration'] === 1;
  });
});

// With seed 69, sessions expire while the leader still runs the earlier version.
test('swarm seed 69 passes', () => {
  expect(simulate(upgraded, 'swarm', 69)).toMatchObject(PASS);
});

test.each([
  [0, { verdict: 'inconclusive', reason: expect.stringContaining('storedBytes to 500000') }],
  [500_000, PASS],
])(
  'a periodic timer does not fail a drill with %i bytes of stored log',
  (storedBytes, expected) => {
    const machine = defineMachine({
      state: () => ({ keys: table(), next: 0 }),
      commands: {
        put: {
          input: z.int().min(0).max(9),
          run(state, key, { time }) {
            state.keys.set(key, 1);
            state.next ||= time + 20;
          },
        },
      },
      queries: { size: ({ keys }) => keys.size },
      timers: {
        tick: {
          at: ({ next }) => next || undefined,
          run(state) {
            state.next += 20;
          },
        },
      },
    });
    const cluster = {
      voters: 1,
      raft: { snapshotChunkBytes: 32, maxInflightMessages: 1 },
      snapshot: { everyEntries: 1, keep: 0, storedBytes },
    };
    const workload = { clients: 1, rate: 10, for: '1s' };
    const scenario = { name: 'ticking', drill: true, cluster, workload };
    expect(simulate({ machine }, scenario, 1)).toMatchObject(expected);
  },
);

const named = (run) =>
  seatTable(booking(({ seats }, { seat }, context) => seats.set(seat, run(context)).get(seat)));

test('the clock, randomness and the host are harmless, and follow from the seed', () => {
  const ids = new Set();
  const machine = named(({ time }) => {
    if (
      Date.parse(new Date().toISOString()) !== Date.now() ||
      Math.abs(Date.now() - time) > 366 * 86_400_000
    )
      throw new Error('no date');
    const id = randomUUID();
    ids.add(z.uuidv4().parse(id));
    return [
      id,
      Math.random(),
      randomInt(5),
      randomBytes(3).toString('hex'),
      performance.now(),
      'a'.localeCompare('b'),
    ];
  });
  const result = runOf(machine);
  expect(result).toMatchObject(PASS);
  expect(result.warnings).toBeUndefined();
  const { size } = ids;
  expect(size).toBeGreaterThan(20);
  expect(runOf(machine).hash).toBe(result.hash);
  expect(ids.size).toBe(size);
  runOf(machine, 2);
  expect(ids.size).toBeGreaterThan(size + 20);
});

const fail = () => {
  throw new RangeError('no');
};
const timer = (at, run) => ({ timers: { sweep: { at, run } } });
const isBusy = ({ seats }) => (seats.size > 1 ? 0 : undefined);
const fewSeats = { invariants: { 'few seats': ({ seats }) => seats.size < 3 } };
const counter = { next: 0 };
const asObjects = booking(({ seats }, { seat, guest }) => void seats.set(seat, { guest }));
const lengths = {
  queries: { lengths: ({ seats }) => [...seats.values()].map((one) => (one.guest ?? one).length) },
};
const shouting = {
  queries: { lengths: ({ seats }) => [...seats.values()].map((one) => one.toUpperCase().length) },
};

test.each([
  [
    'an invariant',
    seatTable({}, fewSeats),
    'invariant',
    /^book\(.*broke the invariant "few seats"\. State: \{"seats":Table \{\d+ => /,
  ],
  ['an exception', named(fail), 'exception', /threw RangeError: no at tables\.sim\.test\.ts:\d+/],
  [
    'a row that cannot be stored',
    seatTable(booking(({ seats }, { seat }) => void seats.set(seat, { fail }))),
    'value',
    /state\.seats\.get\(\d+\)/,
  ],
  ['a counter in the module', named(() => ++counter.next), 'module-state', /when it is repeated/],
  [
    'a counter in the module that only a row shows',
    seatTable(booking(({ seats }, { seat }) => void seats.set(seat, ++counter.next))),
    'module-state',
    /state\.seats\.get\(\d+\)/,
  ],
  [
    'a variable that decides whether a row is deleted',
    seatTable({
      cancel: {
        ...SEATS.commands.cancel,
        run: ({ seats }, seat) => void (++counter.next % 2 === 0 && seats.delete(seat)),
      },
    }),
    'module-state',
    /state\.seats\.get\(\d+\).*absent/,
  ],
  [
    'a timer that breaks an invariant until its next run',
    seatTable(
      {},
      {
        ...timer(isBusy, ({ seats }) => void (seats.has(0) ? seats.clear() : seats.set(0, 'x'))),
        invariants: { 'no seat 0': ({ seats }) => !seats.has(0) },
      },
    ),
    'invariant',
    /^the timer sweep broke/,
  ],
  [
    'a state() that throws after one with tables',
    { before: seatTable(), machine: seatTable({}, { state: fail }) },
    'exception',
    /^state\(\) threw RangeError/,
  ],
  ['a timer in a handler', named(() => setTimeout(fail)), 'ambient', /called setTimeout\(\)/],
  [
    'the clock in an index',
    seatTable({}, {}, () => table().index('now', () => Date.now())),
    'ambient',
    /called Date\.now\(\)/,
  ],
  [
    'the clock in at',
    seatTable(
      {},
      timer(() => Date.now(), fail),
    ),
    'ambient',
    /^at\(\) of the timer sweep called Date\.now/,
  ],
  [
    'a timer that throws',
    seatTable({}, timer(isBusy, fail)),
    'exception',
    /^the timer sweep threw/,
  ],
  [
    'a timer that stays due',
    seatTable(
      {},
      timer(isBusy, () => {}),
    ),
    'exception',
    /it stays due/,
  ],
  [
    'a timer that writes, and stays due',
    seatTable(
      {},
      timer(isBusy, ({ seats }) => void seats.set(0, Math.random())),
    ),
    'exception',
    /^the timer sweep threw Error: it stays due/,
  ],
  [
    'initial rows that an index refuses',
    seatTable({}, {}, () =>
      table()
        .unique('guest', () => 'one')
        .set(1, 'a')
        .set(2, 'a'),
    ),
    'exception',
    /^state\(\) (or migrate )?threw .*DUPLICATE_KEY/,
  ],
  [
    'a migration that throws',
    { before: seatTable(), machine: seatTable({}, { version: 2, migrate: { seats: fail } }) },
    'upgrade',
    /^the migration of state\.seats\.get\(\d+\) threw RangeError/,
  ],
  [
    'a migration that breaks an invariant',
    {
      before: seatTable(),
      machine: seatTable(
        {},
        {
          version: 2,
          migrate: { seats: () => 0 },
          invariants: { texts: ({ seats }) => [...seats.values()].every((one) => one !== 0) },
        },
      ),
    },
    'invariant',
    /"texts"/,
  ],
  [
    'rows that a rollback cannot read',
    { before: seatTable({}, shouting), machine: seatTable(asObjects, lengths) },
    'upgrade',
    /of the earlier version threw .* Raise version/,
  ],
])('a cluster and the search find %s', (name, config, check, sentence) => {
  const failed = withSomeSeed('a failure', 4, (seed) => {
    const result = runOf(config, seed);
    return result.verdict !== 'pass' && result;
  });
  expect(failed).toMatchObject({
    check: `MACHINE.${check}`,
    sentence: expect.stringMatching(sentence),
  });
  // Only a cluster is rolled back.
  if (name.includes('rollback')) return;
  const found = search(config);
  expect(found).toMatchObject({
    check: `MACHINE.${check}`,
    sentence: expect.stringMatching(sentence),
  });
  if (check !== 'module-state') expect(() => found.test(config)).toThrow(sentence);
});

test('a migration that has met no row is named as not tested', () => {
  const state = () => ({ seats: table(), waiting: table(), count: 0 });
  const migrate = { seats: (row) => row, waiting: (row) => row, count: (count) => count };
  const { untested } = runOf({
    before: seatTable({}, { state }),
    machine: seatTable({}, { state, version: 2, migrate }),
  });
  expect(untested.map(({ sentence }) => sentence)).toEqual(['the migration waiting never ran']);
});

test('a command that only the earlier version accepts is named as not tested', () => {
  const { untested } = runOf({
    before: seatTable(),
    machine: seatTable(booking(() => reject('CLOSED'))),
  });
  expect(untested).toMatchObject([{ kind: 'command', name: 'book' }]);
});

test('a command whose client got no entry with its answer fits no model', () => {
  const { model } = systemOf({ machine: seatTable() });
  const fits = (logged) =>
    model.step(model.initial(), { f: 'book', input: { time: 0, logged }, output: 1 }) !== null;
  expect([[1], [2], []].map(fits)).toEqual([true, false, false]);
});

test('the seed chooses where the rows are, unless the scenario does', () => {
  const options = subjectOf(systemOf({ machine: seatTable() }));
  const statesOf = (cluster) => {
    const scenario = defineScenario({ name: 'any', swarm: 'machine', cluster });
    const plans = Array.from({ length: 12 }, (_, n) => scenarioToPlan(scenario, `${n}`, options));
    return [...new Set(plans.map(({ state = 'memory' }) => state))].sort();
  };
  expect(statesOf({})).toEqual(['disk', 'memory', 'mixed']);
  expect(statesOf({ state: 'disk' })).toEqual(['disk']);
});

test('the report shows the rows that a step changed, by their keys', () => {
  const machine = seatTable(
    booking(({ seats }, { seat, guest }) => void seats.set(['hall', seat], guest)),
    fewSeats,
  );
  const { recording } = record(
    scenarioToPlan(defineScenario(SHORT), '1', subjectOf(systemOf({ machine }))),
    { own: systemOf({ machine }) },
  );
  const [{ rows }] = recording.header.diagnosis.states;
  expect(rows.filter(({ isChanged }) => isChanged)).toMatchObject([
    {
      path: expect.stringMatching(/^state\.seats\.get\(\["hall",\d+\]\)$/),
      values: ['nothing', expect.any(String)],
    },
  ]);
});

test('a corrected handler is no finding', () => {
  const before = seatTable(
    booking(({ seats }, { seat }) => (seat === 1 ? fail() : seats.set(seat, 'x').size)),
    { invariants: { 'no x': ({ seats }) => ![...seats.values()].includes('x') } },
  );
  const result = runOf({
    before,
    machine: seatTable({}, { invariants: Object.fromEntries(before.spec.invariants) }),
  });
  expect(result).toMatchObject({ ...PASS, faults: { rollback: expect.any(Number) } });
  expect(result.warnings).toContain('the command book fails in the earlier version');
});

test('a model finds a wrong answer, and a timer that is late', () => {
  const commands = { book: SEATS.commands.book.run, cancel: SEATS.commands.cancel.run };
  const model = { state: SEATS.state, commands };
  expect(runOf({ machine: seatTable(), model })).toMatchObject(PASS);
  const wrong = seatTable({
    cancel: { ...SEATS.commands.cancel, run: ({ seats }, seat) => seats.has(seat) },
  });
  expect(runOf({ machine: wrong, model })).toMatchObject({
    rule: 'LIN',
    sentence: expect.stringContaining('in state {"'),
    impossible: { states: [expect.stringMatching(/^\{"/)] },
  });
  const refusing = seatTable(booking(() => reject('INVALID_INPUT')));
  expect(runOf({ machine: refusing, model }).rule).toBe('LIN');

  const clear = timer(
    ({ seats }) => (seats.size > 1 ? 0 : undefined),
    ({ seats }) => seats.clear(),
  );
  expect(runOf({ machine: seatTable({}, clear), model: { ...model, ...clear } })).toMatchObject(
    PASS,
  );
  expect(runOf({ machine: seatTable(), model: { ...model, ...clear } }).rule).toBe('LIN');
});

test('a timer that is a year away runs, and settled reads the tables', () => {
  const machine = defineMachine({
    state: () => ({ ends: table().index('end', (end) => end), ended: 0 }),
    commands: {
      add: {
        input: z.int().min(0).max(3),
        run: ({ ends }, id, { time }) =>
          ends.has(id) ? reject('THERE') : void ends.set(id, time + 3e10),
      },
    },
    timers: {
      end: {
        at: ({ ends }) => ends.by.end.first(),
        run(state) {
          state.ends.delete([...state.ends.by.end.keys()][0]);
          state.ended += 1;
        },
      },
    },
  });
  const settled = ({ state }) => {
    if (state.ended > 0 && state.ends.by.end.keys()) throw violation('ended', 'some have ended');
  };
  const scenario = { name: 'far', swarm: 'machine', workload: { for: '1s', clients: 2 } };
  expect(simulate(machine, scenario, 1)).toMatchObject({ ...PASS, untested: [] });
  expect(simulate({ machine, settled }, scenario, 1).sentence).toContain('some have ended');
});

test('without a cluster, the same checks and models apply', async () => {
  const passes = (config) =>
    runDetails(
      fc.property(machineCommands(), (all) => void runCommands(config, all)),
      { numRuns: 15 },
    );
  expect((await passes(shop)).errorInstance).toBeNull();
  const twoSeats = seatTable({}, { invariants: { 'one seat': ({ seats }) => seats.size < 2 } });
  expect((await passes(twoSeats)).errorInstance.message).toMatch(/broke the invariant "one seat"/);
});

test.each([
  [{ before: seatsWith(), machine: seatTable() }, /must both have tables/],
  [{ before: seatTable({}, { version: 2 }), machine: seatTable() }, /before has version 2/],
  [
    {
      machine: seatTable(),
      model: { state: () => ({ seats: table() }), commands: { book() {}, cancel() {} } },
    },
    /Use a Map/,
  ],
])('a config that cannot work says why (%#)', (config, message) => {
  expect(() => runOf(config)).toThrow(message);
});

test('a DUPLICATE_KEY that the member misses is not blamed on module state', () => {
  const machine = seatTable({}, {}, () => table().unique('guest', (guest) => guest));
  // The member's tree finds no index entries, so the leader lets a duplicate pass.
  const { first, get } = Tree.prototype;
  for (const [name, real] of Object.entries({ first, get })) {
    vi.spyOn(Tree.prototype, name).mockImplementation(function (row, ...rest) {
      return row[0] === 'x' ? undefined : real.call(this, row, ...rest);
    });
  }
  onTestFinished(() => vi.restoreAllMocks());
  // Try several seeds: internal tables have indexes too, so another rule may fail first.
  const { finding } = withSomeSeed('MACHINE.transaction', 1, (seed) => {
    const result = simulate({ machine }, CUT_OFF, seed);
    return result.check === 'MACHINE.transaction' && result;
  });
  expect(finding.advice).toMatch(/^DUPLICATE_KEY comes from seedraft's own check/);
});
