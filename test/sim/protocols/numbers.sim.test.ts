/**
 * Proves that a plan's `date` gives realistic clocks and ids, without changing the run's timing.
 */

import { expect, test } from 'vitest';
import {
  defineScenario,
  planToScenario,
  run,
  scenarioToPlan,
  subjectOf,
} from '../../../sim/src/index.ts';
import { pings, planOf, play, SWARM, watching } from './play.ts';

const DATE = '2027-03-01';
const LOAD = {
  workload: { kind: 'protocol', clients: 3, rate: 500, for: '2s' },
  faults: [{ at: '1s', crash: 'n1', for: '10ms' }],
};
const ANONYMOUS = () => ({ next: (draw) => ({ f: 'put', input: draw.id }) });

function observed(scenario, workload = ANONYMOUS, seed = 1) {
  const [steps, requests, operations] = [[], [], []];
  const check = ({ now }, { type, member, input, operation }) => {
    if (type === 'invoke') operations.push(operation);
    if (type === 'step') steps.push({ now, member, type: input.type, at: input.at });
    if (input?.request) requests.push(input.request);
  };
  const protocol = pings({ members: 3, workload, ...watching(check) }, false);
  const { verdict, history } = play(protocol, scenario, seed, { record: { history: true } });
  expect(verdict).toBe('pass');
  return { steps, requests, operations, history };
}
const distinct = (list, key) => new Set(list.map((one) => one[key])).size;
const isRising = (numbers) => numbers.every((one, n) => n === 0 || one > numbers[n - 1]);

test('a date shifts the clocks, and gives large ids that are ordered only per client', () => {
  const [plain, dated] = [observed(LOAD), observed({ ...LOAD, date: DATE })];
  expect(plain.operations.map(({ id }) => id)).toEqual(plain.operations.map((_, n) => n + 1));
  expect(dated.steps).toEqual(
    plain.steps.map((one) => ({ ...one, at: one.at + Date.parse(DATE) })),
  );

  const { requests, operations } = dated;
  expect(operations.map(({ input }) => input)).toEqual(plain.operations.map(({ id }) => id));
  const byId = new Map(operations.map((one) => [one.id, one]));
  for (const { operation, client, input } of requests)
    expect(byId.get(operation)).toMatchObject({ client, input });
  const numbers = [...requests, ...operations].map(({ id }) => id);
  expect(new Set(numbers).size).toBe(numbers.length);
  expect(Math.min(...numbers)).toBeGreaterThan(2 ** 40);

  const idsOf = (name) => operations.filter(({ client }) => client === name).map(({ id }) => id);
  expect(operations.every(({ client }) => isRising(idsOf(client)))).toBe(true);
  expect(isRising([...byId.keys()])).toBe(false);
});

test('clients are replaced by new ones, unless the workload may rely on their identity', () => {
  const scenario = { workload: { ...LOAD.workload, clients: 2 }, date: DATE };
  const seed = [1, 2, 3, 4, 5, 6, 7, 8].find(
    (one) => distinct(observed(scenario, ANONYMOUS, one).operations, 'client') > 2,
  );
  const { operations, history } = observed(scenario, ANONYMOUS, seed);
  expect(distinct(operations, 'client')).toBeGreaterThan(10);
  expect(distinct(history, 'process')).toBe(distinct(operations, 'client'));

  for (const workload of [
    () => ({ ...ANONYMOUS(), learn() {} }),
    (client) => ({ next: () => ({ f: 'put', input: client }) }),
    () => ({ next: (draw) => ({ f: 'put', input: draw.client }) }),
  ])
    expect(distinct(observed(scenario, workload, seed).operations, 'client')).toBe(2);
});

test("a schedule derives a client's name from the operation id, as a timed run does", () => {
  const [first] = observed({ ...LOAD, date: DATE }).operations;
  const index = Number(first.client.slice(-4));
  const schedule = [`c${index}#${first.id} put at n1`, 'c7#1 put at n1'];
  const { requests } = observed({ workload: { kind: 'protocol' }, date: DATE, schedule });
  expect(requests.map(({ client }) => client)).toEqual([first.client, 'c7']);
});

test('a swarm scenario gets a default date, which a saved plan keeps, and an invalid date is refused', () => {
  const [plan, options] = [planOf(pings(), SWARM), subjectOf(pings())];
  expect(plan.date).toBe('2027-01-01');
  expect(scenarioToPlan(defineScenario(planToScenario(plan)), '1', options).date).toBe(plan.date);
  expect(planOf(pings(), LOAD).date).toBeUndefined();
  for (const date of ['2025-12-31', '2027-02-30', 'today', 5])
    expect(() => planOf(pings(), { date })).toThrow('a day from 2026 to 2089');
  const ofRaft = scenarioToPlan(defineScenario({ name: 'raft', date: DATE }), '1');
  expect(run(ofRaft).reason).toContain('date needs a config with a protocol');
});
