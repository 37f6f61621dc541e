/**
 * Proves: each bug of cases.ts is found and explained in SQL or Redis commands, with a lane for
 * each connection. Fixes pass under random faults, and a seed gives the same bytes again. The
 * long form is `npm run soak -- servers`.
 */

import { simulate } from 'seedraft';
import { expect, onTestFinished, test } from 'vitest';
import { findScenarios, loadScenario } from '../../../packages/testbed/src/scenarios.ts';
import { layoutOf } from '../../../packages/viewer/src/model/layout.ts';
import { modelOf } from '../../../packages/viewer/src/model/run-model.ts';
import { shownEvents } from '../../../packages/viewer/src/model/shown-events.ts';
import { record, relevantPast, scenarioToPlan, subjectOf } from '../../../sim/src/index.ts';
import { CASES, CaseProject } from './cases.ts';
import { hasServer } from './installed.ts';

const installed = { postgres: hasServer('postgres'), redis: hasServer('redis') };

function load(one, isFixed) {
  const project = new CaseProject(one, isFixed);
  onTestFinished(() => project.remove());
  return project.load();
}

for (const one of CASES) {
  test.skipIf(!installed[one.server])(`${one.name} is found and explained`, async () => {
    const config = await load(one, false);
    const scenario = config.scenarios?.find(({ name }) => name === one.scenario) ?? one.scenario;
    const seeds = Array.from({ length: 20 }, (_, index) => String(index + 1));
    const seed = seeds.find((next) => simulate(config, scenario, next).rule === one.rule)!;
    const [source] = findScenarios([scenario.name], {
      config: { ...config, scenarios: [scenario] },
      bundle: null,
      words: [],
    });
    const plan = scenarioToPlan(loadScenario(source), seed, subjectOf(config.system));
    const { recording } = record(plan, { own: config.system });

    const { steps } = relevantPast(recording);
    const story = steps.map(({ why }) => why).join('\n');
    for (const line of one.story) expect(story).toMatch(line);

    const model = modelOf({ name: 'raw', recording, rule: null, steps, replay: '' });
    const lanes = layoutOf(model, 'steps', shownEvents(model, 'steps')).lanes.filter(
      ({ kind }) => kind === 'connection',
    );
    const told = [...story.matchAll(/(?:, |\()connection (\d+) of/g)].map(
      ([, number]) => `#${number}`,
    );
    expect(new Set(told).size).toBeGreaterThan(1);
    expect(lanes.map(({ name }) => name)).toEqual(expect.arrayContaining(told));
  });

  test.skipIf(!installed[one.server])(`${one.name} is fixed, and its seeds repeat`, async () => {
    const config = await load(one, true);
    let result;
    // A random fault may take the target of the one that triggers the bug.
    const seed = [1, 2, 3, 4, 5, 6, 7, 8].find((next) => {
      result = simulate(config, one.underFaults, next);
      expect(result.unrepeatable).toBeUndefined();
      // Only a run that broke no rule lists what it did not test.
      if (result.untested.some(({ kind }) => kind === 'fault')) return false;
      expect(result.sentence ?? result.reason).toBeNull();
      return true;
    });
    expect(seed, 'the trigger never struck').toBeDefined();
    expect(simulate(config, one.underFaults, seed).hash).toBe(result.hash);
  });
}
