/**
 * Tests bandwidth limits in scenarios: which seeds get them, how they are saved, recorded and
 * shrunk, and how invalid values are refused.
 */

import { expect, test } from 'vitest';
import {
  defineScenario,
  planToScenario,
  readScenario,
  record,
  run,
  scenarioToPlan,
} from '../../../sim/src/index.ts';
import { shrinkPlan } from '../../../sim/src/shrink/shrink-plan.ts';
import { recorderOf } from '../../programs/recorded.ts';
import { pings, planOf, play, SWARM, seeds } from './play.ts';

const limitsOf = ({ network, faults }) =>
  [network, ...faults.map(({ parameters }) => parameters)].filter(({ bandwidth }) => bandwidth);
const NETWORK = { swarm: ['network'], workload: { for: '3s' } };
const SLOW_SEEDS = seeds(120).filter((seed) => limitsOf(planOf(pings(), NETWORK, seed)).length > 0);
const slowPlans = (own, scenario = NETWORK) =>
  SLOW_SEEDS.map((seed) => planOf(own, scenario, seed));

test('a few seeds get slow links, and their scenario files reproduce the same run', () => {
  const own = pings();
  const plans = slowPlans(own);
  expect(plans.length).toBeLessThan(15);
  const ofRun = plans.find(({ network }) => network.bandwidth);
  const ofFault = plans.find(({ network }) => !network.bandwidth);
  for (const plan of [ofRun, ofFault]) {
    const again = planOf(own, planToScenario(plan), plan.seed);
    expect({ ...again, swarm: plan.swarm }).toEqual(plan);
    expect(run(again, { own })).toMatchObject({ verdict: 'pass', hash: run(plan, { own }).hash });
  }
  expect(run(ofFault, { own }).faults['network:bandwidth']).toBe(1);
});

test('slow links and full queues are not drawn if the protocol excludes them', () => {
  const queuesOf = (without) =>
    slowPlans(pings({ without }))
      .flatMap(limitsOf)
      .map(({ queueBytes }) => queueBytes !== undefined);
  expect(queuesOf([])).toContain(true);
  expect(new Set(queuesOf(['drop']))).toEqual(new Set([false]));
  for (const name of ['bandwidth', 'latency', 'network']) expect(queuesOf([name])).toEqual([]);
  expect(slowPlans(pings(), { swarm: ['process'] }).flatMap(limitsOf)).toEqual([]);
});

test.each([true, false])(
  "a protocol's messages are recorded with their sizes (bytes: %s)",
  (bytes) => {
    const next = () => ({ f: 'put', input: 'x'.repeat(1000) });
    const own = pings({ workload: () => ({ next }) });
    const workload = { clients: 1, rate: 50, timeout: '20ms', for: '500ms' };
    const scenario = { network: { bandwidth: '80kbit/s' }, workload, bytes, liveness: false };
    const { messages, events } = record(planOf(own, scenario), { own }).recording;
    const sizeOf = (wanted) => messages.find(({ type }) => type === wanted).facts.size;
    expect(sizeOf('Ping')).toBe(15);
    expect(sizeOf('ClientRequest')).toBeGreaterThan(1000);
    expect(sizeOf('ClientReply')).toBeLessThan(50);

    const late = messages.find(
      ({ facts, deliveredAt }) => facts.waited > 0 && deliveredAt !== null,
    );
    const text = `[${late.facts.size} bytes, waited ${late.facts.waited / 1000} ms for its link]`;
    expect(events[late.deliveredAt].what).toContain(text);
    expect(play(own, scenario, 1, { record: { trace: true } }).trace.join('\n')).toContain(text);
  },
);

test('a recording shows the actual queueing time if a bandwidth fault ends early', () => {
  const faults = [{ at: '600ms', network: { bandwidth: '1kbit/s' }, for: '100ms' }];
  const workload = { rate: 200, for: '1s' };
  const scenario = defineScenario({ name: 'slow', workload, faults, liveness: false });
  const { messages, events } = record(scenarioToPlan(scenario, '1')).recording;
  const longest = Math.max(...messages.map(({ facts }) => facts.waited ?? 0));
  expect(longest).toBeGreaterThan(0);
  expect(longest).toBeLessThan(125_000);
  expect(events.find(({ kind }) => kind === 'Arriving').what).toMatch(/^n\d has \d+ bytes of a/);
});

test('a recording of programs has the sizes and waits of their messages', async () => {
  const recorder = await recorderOf('notes/seedraft.config.ts');
  const workload = { clients: 1, for: '500ms' };
  const { recording } = recorder.play({ network: { bandwidth: '16kbit/s' }, workload });
  const { facts, sentAt, arrivesAt } = recording.messages.find(({ type }) => type === 'PUT');
  expect(facts.size).toBeGreaterThan(100);
  expect(arrivesAt - sentAt).toBeGreaterThan(facts.waited + facts.size * 500);
  const plans = SLOW_SEEDS.map((seed) => recorder.planOf(SWARM, seed));
  expect(plans.flatMap(limitsOf).length).toBeGreaterThan(0);
});

test('the shrinker removes the limits that a failure does not need, and raises the others', () => {
  const limits = { bandwidth: '8kbit/s', queueBytes: 100 };
  const faults = [{ at: '10ms', network: { ...limits, drop: '1%' }, for: '10ms' }];
  const plan = planOf(pings(), { network: limits, faults });
  // This failure needs at most 1 Mbit/s and the drops, and comes sooner on a faster link.
  const fails = ({ network: { bandwidth }, faults: [fault] }) =>
    bandwidth <= 1e6 && fault ? { events: 30 - Math.log10(bandwidth), simulatedMicros: 1e9 } : null;
  expect(limitsOf(shrinkPlan(plan, fails, { runs: 300 }).plan)).toEqual([
    { ...planOf(pings(), {}).network, bandwidth: 640_000, latency: expect.anything() },
  ]);
});

test.each([
  [{ network: { bandwidth: 8 } }, /such as 8Mbit\/s/],
  [{ network: { bandwidth: '1MB/s' } }, /such as 8Mbit\/s/],
  [{ network: { queueBytes: 1000 } }, /no effect without a bandwidth/],
  [{ faults: [{ at: '1s', network: { queueBytes: 1000 } }] }, /no effect without a bandwidth/],
  [{ faults: [{ at: '1s', network: { bandwidth: '0bit/s' } }] }, /from 1kbit\/s/],
])('%j is refused with an example', (given, message) => {
  const [problem] = readScenario({ name: 'bad', ...given }).problems;
  expect(problem.message).toMatch(message);
  expect(problem.example).toContain('bandwidth: 8Mbit/s');
});
