/**
 * Proves that each kind of the fault slow-handlers is seen by clients, and costs no row, no key and
 * no leader. These runs catch the bugs in mutants/planted/handlers.ts.
 */
import { defineScenario, planOptionsOf, run, scenarioToPlan } from 'seedraft/sim';
import { expect, test } from 'vitest';
import { systemOf } from '../../packages/seedraft/src/testbed/config/define.ts';
import { assertStruck } from '../tools/struck.ts';
import upgraded from './box-office.ts';
import { slowHandlers } from './table-scenarios.ts';

const own = systemOf({ machine: upgraded.machine, model: upgraded.model });

function watch(kind, share, seed = '1') {
  const operations = [];
  const terms = new Set();
  const observer = {
    onInvoke: (operation) => operations.push(operation),
    onApply: (_, { term }) => terms.add(term),
  };
  const plan = scenarioToPlan(defineScenario(slowHandlers(kind, share)), seed, planOptionsOf(own));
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
  for (const seed of ['1', '2', '3'])
    expect(watch('pause', '5%', seed)).toMatchObject({ ...NOTHING, isDelayed: true });
});

const FAILED = { isDelayed: false, isExceeded: true, isHeld: true };

test('a deadline fails its call, and holds its caller back', () => {
  expect(watch('deadline', '10%')).toMatchObject(FAILED);
});

test('a hard stop fails its call, and holds its caller back', () => {
  expect(watch('stop', '10%')).toMatchObject(FAILED);
});

test('swarm seeds draw every kind', () => {
  const scenario = defineScenario({ name: 'drawn', swarm: ['process'] });
  const faults = Array.from(
    { length: 20 },
    (_, seed) => scenarioToPlan(scenario, `${seed}`, planOptionsOf(own)).faults,
  );
  const kinds = faults
    .flat()
    .flatMap(({ fault, parameters }) => (fault === 'slow-handlers' ? parameters.kind : []));
  expect(new Set(kinds)).toEqual(new Set(['duration', 'pause', 'deadline', 'stop']));
});
