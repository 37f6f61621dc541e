/** The CPU time until the scenarios `steps` and `swarm` find the planted bugs of the Raft core. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { HuntProcess, seedRange, targetOf } from '../mutants/hunt-process.ts';
import { type Mutant, patchesOf } from '../mutants/mutant.ts';
import { MUTANTS } from '../mutants/mutants.ts';
import { switchable } from '../mutants/switchable.ts';
import { percentile } from './rounds.ts';

const SCENARIOS = ['steps', 'swarm'] as const;
const LIMIT_SECONDS = 10;
/**
 * The seeds per bug, which are more than can run within the time limit. Each bug gets different
 * seeds, so that one lucky seed cannot improve several results.
 */
const SEEDS = 1_000;

/**
 * Whether a planted bug breaks a safety rule. That excludes S13 (needless elections) and the rules
 * after S21, which concern such things as wasted work.
 */
const breaksSafety = ({ expectedRule }: Mutant): boolean =>
  /^S([1-9]|1[0-24-9]|2[01])$/.test(expectedRule);

const BUGS = MUTANTS.filter(
  (bug) =>
    breaksSafety(bug) && patchesOf(bug).every(({ file }) => file.startsWith('packages/core/')),
);

/** The CPU seconds until a bug was found, by scenario and bug, or Infinity if time ran out. */
type Seconds = Record<(typeof SCENARIOS)[number], Record<string, number>>;

/** Measures two bugs of every three, or those that `only` names. */
export async function benchSteps(
  { only }: { readonly only?: string | undefined },
  say: (line: string) => void,
): Promise<Seconds> {
  const bugs = BUGS.filter(({ id }, at) => only?.split(',').includes(id) ?? at % 3 < 2);
  if (bugs.length === 0) throw new Error(`--only takes some of ${BUGS.map(({ id }) => id)}`);
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-steps-'));
  const hunter = await HuntProcess.plant([switchable(bugs)], folder);
  const hunt = (scenario: string, firstSeed: number, bug = '') =>
    hunter.hunt({
      bug,
      rules: 'any',
      cpuSeconds: LIMIT_SECONDS,
      targets: [targetOf(scenario, seedRange(firstSeed, SEEDS))],
    });
  const shown = (seconds: number): string =>
    seconds === Infinity ? 'missed' : `${seconds.toFixed(2)} s`;

  const seconds: Seconds = { steps: {}, swarm: {} };
  try {
    // These runs also warm the process up.
    for (const scenario of SCENARIOS) {
      const { found } = await hunt(scenario, 0);
      if (found) throw new Error(`${scenario}, seed ${found.seed}, fails without a planted bug`);
    }
    say(`\nCPU time to the first failure in a warm process, at most ${LIMIT_SECONDS} s`);
    for (const bug of bugs) {
      const cells: string[] = [];
      for (const scenario of SCENARIOS) {
        const { found, cpuSeconds } = await hunt(scenario, SEEDS * (BUGS.indexOf(bug) + 1), bug.id);
        const time = found !== null && cpuSeconds <= LIMIT_SECONDS ? cpuSeconds : Infinity;
        seconds[scenario][bug.id] = time;
        cells.push(`${scenario} ${shown(time)} ${found?.rule ?? ''}`.padEnd(24));
      }
      say(`  ${bug.id.padEnd(20)}${cells.join('').trimEnd()}`);
    }
  } finally {
    await hunter.stop();
    rmSync(folder, { recursive: true, force: true });
  }

  for (const scenario of SCENARIOS) {
    const all = Object.values(seconds[scenario]);
    const found = all.filter(Number.isFinite).length;
    say(`  ${scenario}: ${found} of ${all.length} found, median ${shown(percentile(all, 50))}`);
  }
  return seconds;
}
