/**
 * Pairs each scenario in scenarios/regressions with its bug: a patch that undoes the fix, or a
 * mutant that names the scenario. The patches are only bundled, so they need not pass the compiler.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { parseScenario } from 'seedraft';
import type { Found } from '../hunt.ts';
import { HuntProcess, targetOf } from '../hunt-process.ts';
import type { Planted } from '../mutant.ts';
import { MUTANTS } from '../mutants.ts';
import { ROOT } from '../root.ts';
import { switchable } from '../switchable.ts';
import { product } from './product.ts';
import { simulator } from './simulator.ts';

/**
 * Regression scenarios for which no patch brings the original bug back any more. They are kept
 * because users may run them by name.
 */
const WITHOUT_BUG = [
  'asked-again-when-healed',
  'campaigns-for-a-late-request',
  'leader-removed-in-the-liveness-phase',
  'repaired-from-the-leaders-disk',
];

export const REGRESSIONS: readonly string[] = readdirSync(path.join(ROOT, 'scenarios/regressions'))
  .filter((file) => file.endsWith('.yaml'))
  .map((file) => path.basename(file, '.yaml'))
  .filter((name) => !WITHOUT_BUG.includes(name));

export const FORMER_BUGS: readonly Planted[] = Object.entries({ ...product, ...simulator }).map(
  ([id, patches]) => {
    const [first, ...also] = [patches].flat();
    return { id, title: id, ...first!, also };
  },
);

export function bugOf(name: string): Planted | undefined {
  return (
    FORMER_BUGS.find(({ id }) => id === name) ??
    MUTANTS.find(({ scenarios }) => scenarios.includes(`regressions/${name}`))
  );
}

export function seedsOf(name: string): readonly string[] {
  const parsed = parseScenario(targetOf(`regressions/${name}`, []).text);
  if (!parsed.ok) throw new Error(`${name}: ${parsed.problems[0]?.message}`);
  return parsed.scenario.seeds ?? [];
}

/** Starts a simulator that has the bugs of these scenarios behind switches. */
export function plantBugsOf(names: readonly string[], folder: string): Promise<HuntProcess> {
  return HuntProcess.plant([switchable(names.flatMap((name) => bugOf(name) ?? []))], folder);
}

/** Runs the scenario with its bug and all rules. Returns the first run that does not pass. */
export async function failureWithBug(
  hunter: HuntProcess,
  name: string,
  seeds: readonly string[],
): Promise<Found | null> {
  const targets = [targetOf(`regressions/${name}`, seeds)];
  return (await hunter.hunt({ bug: bugOf(name)!.id, rules: null, targets })).found;
}
