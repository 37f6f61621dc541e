/**
 * Proves that by default some seeds have faults that outlast long timeouts, and that the report
 * explains a write lost to a split brain.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readPlan } from '../../packages/testbed/src/run-folder/plan-file.ts';
import { scenarioOf } from '../../packages/testbed/src/shrink/scenario.ts';
import { defineScenario, relevantPast, run, scenarioToPlan } from '../../sim/src/index.ts';
import { TempProject } from '../tools/temp-project.ts';
import { plannerOf } from './recorded.ts';
import { inThisThread } from './this-thread.ts';

const programs = { machines: ['a-1', 'b-1', 'c-1', 'd-1'], spared: ['d-1'], lacks: ['cores'] };
const planOf = plannerOf(programs);
const plansOf = (scenario) => Array.from({ length: 200 }, (_, seed) => planOf(scenario, seed));
const isStretched = ({ workload }) => workload.timeScale > 1;

function failover(env) {
  const project = new TempProject('test/programs/failover');
  onTestFinished(() => project.remove());
  const file = path.join(project.path, 'seedraft.config.js');
  writeFileSync(
    file,
    readFileSync(file, 'utf8').replace("{ TIMEOUT: '5000' }", JSON.stringify(env)),
  );
  return inThisThread(file);
}

test('fewer than half of the seeds stretch, and only with swarm and without a duration', () => {
  const scales = plansOf({ swarm: 'all' })
    .filter(isStretched)
    .map(({ workload }) => workload.timeScale);
  expect(new Set(scales)).toEqual(new Set([5, 25]));
  expect(scales.length).toBeLessThan(100);
  for (const scenario of [
    {},
    { swarm: 'all', workload: { for: '6s' } },
    { swarm: 'all', workload: { timeScale: 1 } },
  ])
    expect(plansOf(scenario).filter(isStretched)).toEqual([]);
});

test('written faults may use the whole of a stretched run', () => {
  const planAt = (at) =>
    planOf({ workload: { timeScale: 25 }, faults: [{ at, pause: 'a-1', for: '2s' }] });
  expect(planAt('30s')).toMatchObject({ duration: 125e6, faults: [{ at: 30e6 }] });
  expect(planAt('30s..40s').faults).toHaveLength(1);
  expect(() =>
    defineScenario({
      name: 'late',
      workload: { timeScale: 25 },
      faults: [{ at: '130s', pause: 'n1' }],
    }),
  ).toThrow('the run ends at 125 s');
});

test.each([
  ['workload', 'timeScale', 5],
  ['workload', 'warmUp', '0s'],
  ['workload', 'grace', '1s'],
  ['network', 'splitWrites', false],
])('%s.%s is refused without programs', (part, key, value) => {
  const plan = scenarioToPlan(defineScenario({ name: 'test', [part]: { [key]: value } }), '1');
  expect(run(plan).reason).toContain(`${part}.${key} needs a config with programs`);
});

test('written faults, latencies and clock errors do not stretch, and spared hosts are not paused', () => {
  const scenario = { swarm: 'all', faults: [{ at: '1s', pause: 'a-1', for: '1s' }] };
  const fixedIn = ({ network, disk, members, faults }) => [
    [network, disk, members, faults[0]],
    faults.filter(({ fault }) => fault.includes('clock')).map(({ at: _, ...rest }) => rest),
  ];
  for (const plan of plansOf(scenario).filter(isStretched)) {
    const usual = planOf({ ...scenario, workload: { timeScale: 1 } }, plan.seed);
    expect(fixedIn(plan)).toEqual(fixedIn(usual));
    expect(plan.limits.maxEvents).toBe(plan.workload.timeScale * usual.limits.maxEvents);
    expect(plan.faults.map(({ parameters }) => parameters.target)).not.toContain('n4');
    expect(plan.workload.grace).toBeGreaterThanOrEqual(
      Math.max(...plan.faults.map(({ duration }) => duration)),
    );
  }
});

test.each([{}, { timeScale: 7, for: '31s' }])(
  'a run folder and shrink keep a stretched plan of %j',
  (workload) => {
    const plans = plansOf({ swarm: 'all', workload }).filter(isStretched);
    for (const plan of plans)
      expect(readPlan(JSON.parse(JSON.stringify(plan))).problem).toBeUndefined();
    for (const plan of plans.slice(0, 3))
      expect(planOf(scenarioOf(plan, programs), plan.seed)).toEqual({ ...plan, swarm: [] });
  },
);

test.each([
  ['300', 40],
  ['5000', 40],
  ['30000', 200],
])(
  'a split brain behind a timeout of %s ms is found in %i seeds, and its fix passes',
  async (TIMEOUT, seeds) => {
    const [broken, fixed] = [await failover({ TIMEOUT }), await failover({ TIMEOUT, FIXED: '1' })];
    let seed = 1;
    while (seed <= seeds && (await broken.simulate('swarm', seed)).rule !== 'LIN') seed += 1;
    expect(seed).toBeLessThanOrEqual(seeds);
    expect((await fixed.simulate('swarm', seed)).verdict).toBe('pass');
  },
);

test('a lost write is explained by the partition, the takeover and the messages with its value', async () => {
  const { system, record } = await failover({ TIMEOUT: '1000' });
  const faults = [{ at: '1s', isolate: 'member-1', for: '3s' }];
  const { result, recording } = await record(
    plannerOf(system)({ workload: { for: '5s', clients: 1 }, faults }),
  );
  const story = relevantPast(recording)
    .steps.map(({ why }) => why)
    .join('\n');
  expect(result.rule).toBe('LIN');
  expect(story).toMatch(
    /partition: .*member-2 prints: taking over.*\(write "(v[\d-]+)"\).*disk-1 receives [^\n]*\1.*\(read\)/s,
  );
});
