/** Backups of working members: each piece is read once, in order, from memory and from the disk. */
import { readFileSync } from 'node:fs';
import { parseScenario } from 'seedraft';
import { expect, test } from 'vitest';
import { run, scenarioToPlan } from '../../../sim/src/index.ts';

const FILE = new URL('../../../scenarios/snapshots/backups.yaml', import.meta.url);

test('a backup ends once, or is cut off by a crash', () => {
  const loaded = parseScenario(readFileSync(FILE, 'utf8'));
  if (!loaded.ok) throw new Error(loaded.problems[0]?.message);
  for (const seed of ['1', '2', '3', '4']) {
    const { verdict, notes } = run(scenarioToPlan({ ...loaded.scenario, drill: false }, seed));
    expect(verdict).toBe('pass');
    const { 'operator:backup complete': complete = 0, 'operator:backup cut off': cut = 0 } = notes;
    expect(complete).toBeGreaterThan(0);
    expect(complete + cut).toBe(notes['operator:Capture ok']);
  }
});
