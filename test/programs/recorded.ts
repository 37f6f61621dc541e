/** Records runs of a config with programs. */

import path from 'node:path';
import { loadConfig } from 'seedraft';
import { readScenario, record, scenarioToPlan, subjectOf } from '../../sim/src/index.ts';
import { assertStruck } from '../tools/struck.ts';

export function plannerOf(system) {
  return (given: object, seed = 1) => {
    const read = readScenario({ name: 'test', ...given }, system.machines);
    if (!read.ok) throw new Error(JSON.stringify(read.problems));
    return scenarioToPlan(read.scenario, String(seed), subjectOf(system));
  };
}

export async function recorderOf(file: string) {
  const { system } = await loadConfig(path.resolve(import.meta.dirname, file));
  const planOf = plannerOf(system);
  const play = (given: object) => {
    const recorded = record(planOf(given), { own: system });
    assertStruck(recorded.result);
    return recorded;
  };
  return { planOf, play, system };
}
