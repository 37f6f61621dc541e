/**
 * Proves that a crash in a unit of a campaign is an error that names the unit, and that a run which
 * does not reproduce is detected and located.
 */

import { describe, expect, test } from 'vitest';
import { UnitRunner } from '../../packages/testbed/src/campaign/runner.ts';
import { splitUnit } from '../../packages/testbed/src/campaign/unit-numbers.ts';
import { loadScenario } from '../../packages/testbed/src/scenarios.ts';
import { type Plan, type RunOptions, type RunResult, run } from '../../sim/src/index.ts';

const scenarios = [
  { file: 'tiny.yaml', text: 'name: tiny\nworkload: { for: 1s }\nliveness: false\n' },
  { file: 'other.yaml', text: 'name: other\nworkload: { for: 1s, rate: 10 }\nliveness: false\n' },
];
const work = { scenarios, parsed: scenarios.map(loadScenario), root: '' };

const twice = (runner: UnitRunner) => runner.again(runner.run(2));

describe('a unit', () => {
  test('is a scenario under a seed, by its number', () => {
    expect([2, 3, 4, 7].map((unit) => splitUnit(work, unit))).toEqual([
      { seed: 1, scenario: 0 },
      { seed: 1, scenario: 1 },
      { seed: 2, scenario: 0 },
      { seed: 3, scenario: 1 },
    ]);
    const result = new UnitRunner({ ...work, root: 'r' }).run(5);
    expect(result).toMatchObject({ unit: 5, scenario: 'other', seed: 'r/2', verdict: 'pass' });
  });

  test('gives the same result whichever units run with it', () => {
    const runner = new UnitRunner(work);
    const alone = new UnitRunner(work).run(4);
    const amongOthers = [2, 3, 4].map((unit) => runner.run(unit)).at(-1);
    expect(amongOthers).toEqual(alone);
  });

  test('whose run breaks is an error that names it', () => {
    const broken = new UnitRunner(work, () => {
      throw new Error('the simulator broke');
    });
    const result = broken.run(5);
    expect(result).toMatchObject({ verdict: 'error', scenario: 'other.yaml', seed: '2' });
    expect(result?.sentence).toContain('the simulator broke');
  });
});

describe('running twice', () => {
  test('reports that both runs agree', () => {
    expect(twice(new UnitRunner(work))).toMatchObject({ unit: 2, twice: true, verdict: 'pass' });
  });

  test('detects state that leaks between runs, and the first event that differs', () => {
    let runs = 0;
    // As if members had drawn from something that outlives a run: every other run is of another
    // seed.
    const leaky = (plan: Plan, options?: RunOptions): RunResult => {
      runs += 1;
      return run(runs % 2 === 1 ? plan : { ...plan, root: [1, 2, 3, 4] }, options);
    };
    const result = twice(new UnitRunner(work, leaky));
    expect(result).toMatchObject({ verdict: 'nondeterminism', rule: 'determinism', twice: true });
    expect(result?.sentence).toMatch(/gave [0-9a-f]{16} and then, after other runs, [0-9a-f]{16}/);
    expect(result?.divergence?.sentence).toMatch(/event \d+/);
    const [first, second] = result?.divergence?.traces ?? [[], []];
    expect(first).not.toEqual(second);
  });

  test('reports a rule that both runs violated before their difference', () => {
    let runs = 0;
    const broken = (plan: Plan, options?: RunOptions): RunResult => {
      runs += 1;
      const found = { verdict: 'violation', rule: 'S20', sentence: 'n1 is not n2' } as const;
      return { ...run(plan, options), ...found, hash: `${runs}` };
    };
    const result = twice(new UnitRunner(work, broken));
    expect(result).toMatchObject({ verdict: 'violation', rule: 'S20', twice: true });
    expect(result?.sentence).toMatch(
      /^n1 is not n2\. Besides, the same plan gave 1 and then, after other runs, 2.*module-level counter/,
    );
  });

  test('detects a difference that does not recur', () => {
    let runs = 0;
    const once = (plan: Plan, options?: RunOptions): RunResult => {
      runs += 1;
      return run(runs === 1 ? { ...plan, root: [1, 2, 3, 4] } : plan, options);
    };
    const result = twice(new UnitRunner(work, once));
    expect(result).toMatchObject({ verdict: 'nondeterminism', divergence: null });
    expect(result?.sentence).toContain('depends on what ran before');
  });
});
