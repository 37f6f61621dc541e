/**
 * Proves with clusters of two versions, upgraded and downgraded one member at a time, that the
 * feature level rises in each run and that members downgraded too late stop. This is checked here
 * because a run without either would also pass.
 */
import { readFileSync } from 'node:fs';
import { parseScenario } from 'seedraft';
import { expect, it } from 'vitest';
import { run, scenarioToPlan } from '../../sim/src/index.ts';

const FILE = new URL('../../scenarios/membership/upgraded-one-by-one.yaml', import.meta.url);

it.each(['1', '2', '3'])(
  'seed %s: no rule is broken, and an outdated member stops and says why',
  (seed) => {
    const loaded = parseScenario(readFileSync(FILE, 'utf8'));
    if (!loaded.ok) throw new Error(loaded.problems[0]?.message);
    const { verdict, sentence, notes } = run(scenarioToPlan(loaded.scenario, seed));
    expect({ verdict, sentence }).toEqual({ verdict: 'pass', sentence: null });
    expect(notes).toMatchObject({ 'level:raised': 2, 'stopped:NEWER_FORMAT': expect.any(Number) });
  },
);
