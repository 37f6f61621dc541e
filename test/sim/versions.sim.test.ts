/**
 * Clusters of two versions, upgraded and taken back one by one: the feature level rises in each
 * run, and each has members that were taken back too late and stop over it. Watched here, since a
 * run in which neither came about would pass as well.
 */
import { readFileSync } from 'node:fs';
import { parseScenario } from 'seedraft';
import { run, scenarioToPlan } from 'seedraft/sim';
import { expect, it } from 'vitest';

const FILE = new URL('../../scenarios/membership/upgraded-one-by-one.yaml', import.meta.url);

it.each(['1', '2', '3'])(
  'seed %s: no rule is broken, and an outdated member stops and says why',
  (seed) => {
    const loaded = parseScenario(readFileSync(FILE, 'utf8'));
    if (!loaded.ok) throw new Error(loaded.problems[0]?.message);
    const { verdict, sentence, notes } = run(scenarioToPlan(loaded.scenario, seed));
    expect({ verdict, sentence }).toEqual({ verdict: 'pass', sentence: null });
    expect(notes).toMatchObject({ 'level:raised': 1, 'stopped:NEWER_FORMAT': expect.any(Number) });
  },
);
