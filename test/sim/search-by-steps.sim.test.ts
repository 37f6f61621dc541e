/**
 * Tests `search: steps`, which picks each delivery, tick and crash of many short runs, on a Raft
 * cluster. Proves that it finds planted bugs, that each failure can be replayed and shrunk, that it
 * exercises membership changes, reads and snapshots, and that it refuses a user's state machine.
 */
import { parseScenario } from 'seedraft';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { defineScenario, run, scenarioToPlan, subjectOf } from '../../sim/src/index.ts';
import { withFound } from '../../sim/src/run/found.ts';
import { MUTANTS } from '../mutants/mutants.ts';
import { switchable } from '../mutants/switchable.ts';
import { importWithBug } from '../tools/planted.ts';
import { withSomeSeed } from '../tools/seeds.ts';
import { counters } from './user-machines.ts';

const STEPS = { name: 'steps', swarm: 'all', search: 'steps' } as const;
const planOf = (seed, subject = subjectOf()) =>
  scenarioToPlan(defineScenario(STEPS), seed, subject);

describe('with a planted bug', () => {
  /** WINDOW breaks no safety rule, but keeps the cluster from recovering. */
  const SEEDS = { M11: 1, M20: 1, 'ROUND-OF-OLD-TERM': 1, WINDOW: 4 };
  const BUGS = MUTANTS.filter(({ id }) => id in SEEDS);
  let lab;
  beforeAll(async () => {
    lab = await importWithBug(switchable(BUGS), 'test/mutants/lab.ts');
  });
  afterAll(() => {
    delete globalThis.plantedBug;
  });

  function find({ id, expectedRule }) {
    globalThis.plantedBug = id;
    return withSomeSeed(expectedRule, SEEDS[id], (seed) => {
      const plan = planOf(seed);
      const result = lab.run(plan);
      return result.rule === expectedRule && { plan, result };
    });
  }

  test.each(BUGS)('the search finds $id, and its steps pass without the bug', (bug) => {
    const { plan, result } = find(bug);
    const found = withFound(plan, result);
    expect(lab.run(found)).toMatchObject({ rule: bug.expectedRule, hash: result.hash });
    expect(run(found).verdict).toBe('pass');
  });

  test('with liveness: false, no recovery is asked for', () => {
    const checksOf = (liveness) => {
      const scenario = defineScenario({ name: 'steps', search: 'steps', liveness });
      return run(scenarioToPlan(scenario, '1')).rules.L1 ?? 0;
    };
    expect([checksOf(true) > 0, checksOf(false)]).toEqual([true, 0]);
  });

  test('a failure to recover shrinks to fewer steps, which end with heal', () => {
    const { plan, result } = find(BUGS.find(({ id }) => id === 'WINDOW'));
    // Without `search`, no further seeds are tried for the regression test.
    const { search: _, ...found } = withFound(plan, result);
    const shrunk = lab.shrinkRun(found, result, {
      own: undefined,
      origin: { scenario: 'steps', seed: plan.seed },
      budget: { runs: 60 },
      onProgress: () => {},
    });
    expect([shrunk.result.rule, shrunk.plan.schedule.at(-1)]).toEqual(['L2', 'heal']);
    expect(shrunk.plan.schedule.length).toBeLessThan(result.schedule.length);
  });

  test('a failure found by the search shrinks to few steps, and keeps its requests', () => {
    const { plan, result } = find(BUGS.find(({ id }) => id === 'M20'));
    const shrunk = lab.shrinkRun(plan, result, {
      own: undefined,
      origin: { scenario: 'steps', seed: plan.seed },
      budget: { runs: 1_500 },
      onProgress: () => {},
    });
    expect(shrunk.plan.schedule.length).toBeLessThanOrEqual(40);
    const { scenario } = parseScenario(shrunk.artifacts.scenario);
    expect(lab.run(scenarioToPlan(scenario, shrunk.plan.seed)).rule).toBe('S14');
  });
});

test('a few seeds pass, and reach changes of members, reads and snapshots', () => {
  const missing = new Set([
    'a joint configuration was left',
    'a read was served by a follower',
    'a lease read was served',
    'a snapshot was installed',
    'a crash lost writes under way',
  ]);
  withSomeSeed('each of these', 7, (seed) => {
    const { rule, sentence, sometimes } = run(planOf(seed));
    expect(rule, `seed ${seed}: ${sentence}`).toBeNull();
    for (const point of missing) if (sometimes[point] > 0) missing.delete(point);
    return missing.size === 0;
  });
});

test('a passing search has the same result with and without a replay of its schedule', () => {
  withSomeSeed('a last run that heals', 3, (seed) => {
    const { trace: _, ...replayed } = run(planOf(seed), { record: { trace: true } });
    expect(run(planOf(seed))).toEqual(replayed);
    return replayed.schedule.at(-1) === 'heal';
  });
});

test("the search by steps refuses a user's state machine", () => {
  const own = counters();
  expect(run(planOf('1', subjectOf(own)), { own })).toMatchObject({
    verdict: 'mistake',
    reason: expect.stringContaining('but not a machine or programs'),
  });
});
