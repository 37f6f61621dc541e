/**
 * Proves that when a member's storage breaks a rule, the explanation lists that member's writes,
 * and that the failing run can be shrunk.
 */
import { beforeAll, expect, test } from 'vitest';
import { FORMER_BUGS } from '../../mutants/regressions/regressions.ts';
import { importWithBug } from '../../tools/planted.ts';
import { withSomeSeed } from '../../tools/seeds.ts';

/** Slow disks make the planted failure likely. The other faults have no part in it. */
const SCENARIO = {
  name: 'full',
  cluster: { voters: 5 },
  disk: { fsync: '2ms' },
  workload: { clients: 4, rate: 100, mix: { put: 1 }, for: '2500ms' },
  bytes: true,
  liveness: false,
  faults: [
    { at: '500ms', crash: 'follower', restart: '50ms' },
    { at: '1450ms', 'disk-slow': 'all', factor: 40, for: '400ms' },
    { at: '1500ms', 'disk-full': 'all', for: '150ms' },
  ],
};

let sim;
let plan;
let result;

beforeAll(async () => {
  sim = await importWithBug(FORMER_BUGS.find(({ id }) => id === 'durable-write-repeated'));
  [plan, result] = withSomeSeed('a failure between two audits', 1, (seed) => {
    const tried = sim.scenarioToPlan(sim.defineScenario(SCENARIO), seed);
    const sampled = sim.run(tried);
    if (sampled.check !== 'S22.read-back') return null;
    return sim.run({ ...tried, audits: 'all' }).events < sampled.events && [tried, sampled];
  });
});

test('the message names the member, and the explanation lists only its writes', () => {
  const [, name] = /^the store of (n\d) would return/.exec(result.sentence);
  const whys = sim.relevantPast(sim.record(plan).recording).steps.map(({ why }) => why);
  const text = whys.join('\n');
  expect(text).toMatch(new RegExp(`${name} begins write \\d+, of \\d+@\\d`));
  expect(text).toMatch(new RegExp(`the store of ${name} reports that write \\d+ is durable`));
  expect(text).toMatch(new RegExp(`of ${name} reports that write \\d+ has failed with NO_SPACE`));
  expect(whys.slice(0, -1).filter((why) => !why.includes(name))).toEqual([]);
});

function shrunk(runs) {
  return sim.shrinkPlan(plan, sim.sameFailureAs(sim.failureOf(result)), { runs });
}

test('shrinking audits the store after every batch, as does the shrunk scenario', () => {
  const { plan: small, events } = shrunk(2);
  expect(events).toBeLessThan(result.events);
  const replayed = sim.run(
    sim.scenarioToPlan(sim.defineScenario(sim.planToScenario(small)), small.seed),
  );
  expect(replayed).toMatchObject({ check: 'S22.read-back', events });
});

test('shrinking moves the last fault to the start of a short run on slow disks', () => {
  const { plan: small, events } = shrunk(12);
  expect(small.members.length).toBeLessThanOrEqual(3);
  expect(small.faults.at(-1).at).toBeLessThan(1_000_000);
  expect(events).toBeLessThan(result.events / 2);
});
