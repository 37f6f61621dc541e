/**
 * Judges the shares of the scenarios in `npm run fuzz`. It measures how often a seed of each
 * scenario finds each planted bug, and what a seed costs. The time of any mix follows from that.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { HuntProcess, seedRange, targetOf } from '../mutants/hunt-process.ts';
import type { Mutant } from '../mutants/mutant.ts';
import { MUTANTS } from '../mutants/mutants.ts';
import { ROOT } from '../mutants/root.ts';
import { switchable } from '../mutants/switchable.ts';

/** The runs of each scenario in a round. */
type Shares = Readonly<Record<string, number>>;

interface Trial {
  readonly bug: string;
  readonly scenario: string;
  readonly isFound: boolean;
  readonly cpuSeconds: number;
}

const WARM_UP_SEEDS = 4;
/** A scenario gets no further seeds for a bug that it has found this often. */
const ENOUGH_FINDS = 2;
/** The CPU time of the campaign on two cores. No bug counts as taking longer. */
const CAMPAIGN_SECONDS = 90;

const everyNth = (step: number, folder: string): Mutant[] =>
  MUTANTS.filter(({ file }) => file.startsWith(folder)).filter((_, at) => at % step === 0);

const BUGS = [
  ...everyNth(7, 'packages/core/'),
  ...everyNth(6, 'packages/replica/'),
  ...everyNth(2, 'packages/client/'),
];

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);
const mean = (numbers: readonly number[]): number => sum(numbers) / numbers.length;

/** `limit` is the CPU time for one bug in one scenario. */
export async function measureShares(limit: number, say: (line: string) => void): Promise<Trial[]> {
  const file = path.join(ROOT, 'scripts/fuzz-shares.json');
  const shares: Shares = JSON.parse(readFileSync(file, 'utf8'));
  const scenarios = Object.keys(shares);
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-shares-'));
  const hunter = await HuntProcess.plant([switchable(BUGS)], folder);

  async function search(bug: string, scenario: string): Promise<Trial[]> {
    const trials: Trial[] = [];
    for (let [spent, finds] = [0, 0]; spent < limit && finds < ENOUGH_FINDS;) {
      const targets = [targetOf(scenario, [`${bug}/${trials.length}`])];
      const { found, cpuSeconds } = await hunter.hunt({ bug, rules: 'any', targets });
      trials.push({ bug, scenario, isFound: found !== null, cpuSeconds });
      spent += cpuSeconds;
      if (found !== null) finds += 1;
    }
    return trials;
  }

  say(`\nshares: finds/seeds in ${scenarios.join(', ')}`);
  const all: Trial[] = [];
  try {
    const targets = scenarios.map((scenario) => targetOf(scenario, seedRange(1, WARM_UP_SEEDS)));
    const { found } = await hunter.hunt({ rules: 'any', targets });
    if (found) throw new Error(`${found.where}, seed ${found.seed}, fails without a planted bug`);
    for (const { id } of BUGS) {
      let row = id.padEnd(28);
      for (const scenario of scenarios) {
        const trials = await search(id, scenario);
        all.push(...trials);
        row += `${trials.filter(({ isFound }) => isFound).length}/${trials.length}`.padEnd(8);
      }
      say(`  ${row.trimEnd()}`);
    }
  } finally {
    await hunter.stop();
    rmSync(folder, { recursive: true, force: true });
  }

  for (const line of comparison(all, shares)) say(`  ${line}`);
  return all;
}

/** Compares the shares with equal ones. Tune them on the even bugs, and judge them by the odd ones. */
function comparison(trials: readonly Trial[], shares: Shares): string[] {
  const scenarios = Object.keys(shares);
  const equal = Object.fromEntries(scenarios.map((scenario) => [scenario, 1]));
  const costs = scenarios.map((scenario) => costOf(trials, scenario).toFixed(2));
  const lines = ['even', 'odd'].map((half, rest) => {
    const bugs = BUGS.filter(
      ({ id }, at) => at % 2 === rest && trials.some(({ bug, isFound }) => bug === id && isFound),
    );
    const timesOf = (mix: Shares): string => {
      const times = bugs.map(({ id }) => expectedSeconds(trials, id, mix));
      const geometric = Math.exp(mean(times.map(Math.log)));
      return `mean ${mean(times).toFixed(1)} s, geometric ${geometric.toFixed(1)} s`;
    };
    return `${bugs.length} ${half} bugs found: ${timesOf(shares)}; with equal shares ${timesOf(equal)}`;
  });
  return [`CPU seconds for a seed: ${costs.join(', ')}`, ...lines];
}

/** A run that fails ends early, so only the others count. */
function costOf(trials: readonly Trial[], scenario: string): number {
  const passed = trials.filter((one) => one.scenario === scenario && !one.isFound);
  return mean(passed.map(({ cpuSeconds }) => cpuSeconds));
}

/** The mean time until the first find, if finds occur at random at their measured rate. */
function expectedSeconds(trials: readonly Trial[], bug: string, shares: Shares): number {
  let [finds, seconds] = [0, 0];
  for (const [scenario, runs] of Object.entries(shares)) {
    const own = trials.filter((one) => one.bug === bug && one.scenario === scenario);
    finds += runs * mean(own.map(({ isFound }) => Number(isFound)));
    seconds += runs * costOf(trials, scenario);
  }
  const rate = finds / seconds;
  return (1 - Math.exp(-rate * CAMPAIGN_SECONDS)) / rate;
}
