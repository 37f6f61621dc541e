/**
 * Proves that each kind of the fault slow-handlers is seen by clients, and costs no row, no key and
 * no leader. These runs catch the bugs in mutants/planted/handlers.ts.
 */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { systemOf } from '../../../packages/testbed/src/config/define.ts';
import { defineScenario, run, scenarioToPlan, subjectOf } from '../../../sim/src/index.ts';
import alarms from '../../machine/alarms.ts';
import upgraded from '../../machine/box-office.ts';
import { badRows, slowHandlers } from '../../machine/table-scenarios.ts';
import { assertStruck, simulate } from '../../tools/struck.ts';

const boxOffice = systemOf({ machine: upgraded.machine, model: upgraded.model });
/**
 * Each command depends on the one before, and a hold on one operation leaves the others running.
 */
const counter = systemOf({
  machine: defineMachine({
    state: () => ({ rows: table() }),
    commands: Object.fromEntries(
      Array.from({ length: 10 }, (_, n) => [`add${n}`, ({ rows }) => rows.set(rows.size, n).size]),
    ),
  }),
});

function watch(kind, share, seed = '1', own = boxOffice, more = []) {
  const operations = [];
  const terms = new Set();
  const observer = {
    onInvoke: (operation) => operations.push(operation),
    onApply: (_, { term }) => terms.add(term),
  };
  const plan = scenarioToPlan(
    defineScenario(slowHandlers(kind, share, more)),
    seed,
    subjectOf(own),
  );
  const result = run(plan, { own, observers: () => [observer] });
  expect(result).toMatchObject({ verdict: 'pass', sentence: null, reason: null });
  assertStruck(result);
  expect(terms.size).toBe(1);

  const outputs = JSON.stringify(operations.map(({ output }) => output));
  const late = operations.filter(({ invokedAt }) => invokedAt > 700_000);
  return {
    isSlow: late.some(
      ({ invokedAt, completedAt, outcome }) =>
        outcome === 'ok' && completedAt - invokedAt > 150_000,
    ),
    isDelayed: outputs.includes('was delayed'),
    isExceeded: outputs.includes('LIMIT_EXCEEDED'),
    isHeld: outputs.includes('held back'),
  };
}

const NOTHING = { isDelayed: false, isExceeded: false, isHeld: false };

test('without the fault, clients see none of its effects', () => {
  expect(watch()).toEqual({ ...NOTHING, isSlow: false });
});

test('handlers within their limit only make calls slow', () => {
  expect(watch('duration', '100%')).toMatchObject({ ...NOTHING, isSlow: true });
});

test('a pause fails no call, and holds nobody back', () => {
  for (const [seed, own] of [['1', boxOffice], ...['1', '2', '3'].map((one) => [one, counter])])
    expect(watch('pause', '20%', seed, own)).toMatchObject({ ...NOTHING, isDelayed: true });
});

const FAILED = { isDelayed: false, isExceeded: true, isHeld: true };

test('a deadline fails its call, and holds its caller back', () => {
  expect(watch('deadline', '10%')).toMatchObject(FAILED);
});

test('a hard stop fails its call, and holds its caller back', () => {
  expect(watch('stop', '10%')).toMatchObject(FAILED);
  // The entries before a stop are still pending when the next command runs.
  const slowDisk = { at: '700ms', 'disk-slow': 'leader', factor: 10, for: '1s' };
  expect(watch('stop', '10%', '1', counter, [slowDisk])).toMatchObject(FAILED);
});

/** Returns what the clients have seen towards the end of the fault. */
function besideBadRows(kind, seed) {
  const own = systemOf(alarms);
  const operations = [];
  const plan = scenarioToPlan(defineScenario(badRows(kind)), seed, subjectOf(own));
  const result = run(plan, { own, observers: () => [{ onInvoke: (one) => operations.push(one) }] });
  expect(result).toMatchObject({ verdict: 'pass', sentence: null, reason: null });
  assertStruck(result);
  return operations.filter(({ invokedAt }) => invokedAt > 13_000_000 && invokedAt < 15_000_000);
}

test.each([
  ['slow rows leave the time to other rows and to commands', 'slow-row'],
  ['a row that ends its process does so once for each member', 'fatal-row'],
])('%s', (_, kind) => {
  for (const seed of ['1', '2', '3']) {
    const late = besideBadRows(kind, seed);
    // The command answers how many of the rows have rung in the last second.
    const rung = late.filter(({ outcome }) => outcome === 'ok').map(({ output }) => output);
    expect(rung.length).toBeGreaterThan(late.length / 2);
    expect(JSON.stringify(rung)).toMatch(/[1-9]/);
  }
});

test('the check of the indexes and a live query do not meet their hard stops in one turn', () => {
  expect(simulate(upgraded, 'swarm', 'c91f28bf4d01/19')).toMatchObject({ verdict: 'pass' });
});

test('swarm seeds draw every kind', () => {
  const scenario = defineScenario({ name: 'drawn', swarm: ['process'] });
  const faults = Array.from(
    { length: 20 },
    (_, seed) => scenarioToPlan(scenario, `${seed}`, subjectOf(boxOffice)).faults,
  );
  const kinds = faults
    .flat()
    .flatMap(({ fault, parameters }) => (fault === 'slow-handlers' ? parameters.kind : []));
  expect(new Set(kinds)).toEqual(new Set(['duration', 'pause', 'deadline', 'stop']));
});
