/**
 * Compares how well two releases serve clients under the same faults, and fails if the candidate is
 * worse than the baseline. A case combines a kind of store with a kind of fault. A first round runs
 * every case. If the candidate looks worse in a case, a second round repeats that case with new
 * seeds. Only the second round decides.
 */
import { randomUUID } from 'node:crypto';
import { parseArgs } from 'node:util';
import type { SeenOperation } from 'seedraft/programs';
import { SIMULATOR_FLAGS } from '../../../packages/support/src/simulator-flags.ts';
import { setV8Flags } from '../../../packages/support/src/v8-flags.ts';
import { ROOT } from '../../mutants/root.ts';
import { PREVIOUS, releasedBuild } from '../../released/build.ts';
import { Report } from '../report.ts';
import { FAULTS } from './faults.ts';
import { MEASURES } from './measures.ts';
import { type Case, loadRelease, type RunRelease } from './release.ts';
import { STORES } from './setting.ts';
import { isWorse, leastPairs, looksWorse, mean, pValue, type Sample } from './statistics.ts';

const CHECKOUT = 'checkout';
/**
 * Known regressions that are accepted, by baseline and measure. Each value is added to the
 * measure's margin, in the same unit.
 */
const TRADE_OFFS: Readonly<Record<string, Readonly<Record<string, number>>>> = {};
const { values: flags } = parseArgs({
  options: {
    baseline: { type: 'string', default: PREVIOUS },
    candidate: { type: 'string', default: CHECKOUT },
    seeds: { type: 'string', default: '40' },
    root: { type: 'string', default: randomUUID().slice(0, 8) },
    only: { type: 'string', default: '' },
    json: { type: 'boolean', default: false },
  },
});

function refuse(message: string): never {
  console.error(message);
  process.exit(64);
}

const nameOf = ({ store, fault }: Case): string => `${store}/${fault}`;
const all = Object.keys(FAULTS).flatMap((fault) => STORES.map((store) => ({ store, fault })));
const cases = all.filter((one) => new RegExp(flags.only).test(nameOf(one)));
if (cases.length === 0) refuse(`--only must match one of ${all.map(nameOf).join(', ')}`);
const seeds = Number(flags.seeds);
if (!Number.isInteger(seeds) || seeds < 1) refuse('--seeds must be a whole number above 0');

async function load(version: string): Promise<RunRelease> {
  const folder = version === CHECKOUT ? ROOT : await releasedBuild(version);
  return await loadRelease(folder ?? refuse(`there is no build of ${version} to compare`));
}

setV8Flags(SIMULATOR_FLAGS);
const report = new Report('releases', flags.json);
const releases = { baseline: await load(flags.baseline), candidate: await load(flags.candidate) };
const wrong: string[] = [];
let runs = 0;

type History = readonly SeenOperation[];

async function runSide(side: keyof typeof releases, what: Case, seed: string): Promise<History> {
  // Each release gets different random latencies and timeouts. Otherwise comparing a release with
  // itself would give identical runs, and could not reveal false alarms.
  const { operations, problem } = await releases[side](what, seed, side);
  if (problem !== null) wrong.push(`${flags[side]}, seed ${seed}: ${problem}`);
  runs += 1;
  return operations;
}

interface Row extends Sample {
  readonly what: Case;
  readonly title: string;
  readonly unit: string;
}

/**
 * Runs `count` seeds on both releases. Stops early if `isDone` returns true, but not before the
 * number of seeds given by `--seeds` has run.
 */
async function compare(
  what: Case,
  round: number,
  count: number,
  isDone?: (rows: readonly Row[]) => boolean,
): Promise<Row[]> {
  const [baseline, candidate]: [History[], History[]] = [[], []];
  for (let number = 1; ; number += 1) {
    const seed = `${flags.root}/${nameOf(what)}/${round}/${number}`;
    baseline.push(await runSide('baseline', what, seed));
    candidate.push(await runSide('candidate', what, seed));
    const rows = rowsOf(what, baseline, candidate);
    if (number === count || (number >= seeds && isDone?.(rows))) return rows;
  }
}

/** Returns one row of the report for each combination of an operation's name and a measure. */
function rowsOf(what: Case, baseline: readonly History[], candidate: readonly History[]): Row[] {
  const names = new Set([...baseline, ...candidate].flat().map(({ name }) => name));
  return [...names].sort().flatMap((operation) =>
    MEASURES.map(({ name, unit, margin, of }) => {
      const measure = (history: History): number =>
        of(history.filter((one) => one.name === operation));
      const title = `${nameOf(what)}, ${operation}, ${name}`;
      return {
        what,
        title,
        unit,
        margin:
          margin + (TRADE_OFFS[flags.baseline]?.[`${what.fault}, ${operation}, ${name}`] ?? 0),
        baseline: baseline.map(measure),
        candidate: candidate.map(measure),
      };
    }),
  );
}

const describe = ({ title, unit, baseline, candidate }: Row): string =>
  `${title}: from ${mean(baseline).toFixed(1)} to ${mean(candidate).toFixed(1)} ${unit}`;

const first: Row[] = [];
for (const what of cases) {
  const rows = await compare(what, 1, seeds);
  for (const row of rows) report.progress(describe(row));
  first.push(...rows);
}

const suspects = first.filter(looksWorse);
const isSuspect = (row: Row): boolean => suspects.some(({ title }) => title === row.title);
// The second round stops a comparison early only if the candidate no longer looks worse in it. So
// stopping early adds no false alarms.
const isCleared = (rows: readonly Row[]): boolean => !rows.filter(isSuspect).some(looksWorse);
const second: Row[] = [];
for (const what of new Set(suspects.map((row) => row.what))) {
  const rows = await compare(what, 2, leastPairs(suspects.length) + seeds, isCleared);
  for (const row of rows.filter(isSuspect)) {
    const line = `${describe(row)} (p = ${pValue(row).toPrecision(1)})`;
    report.progress(`second round: ${line}`);
    second.push(row);
    if (isWorse(row, suspects.length)) wrong.push(`worse: ${line}`);
  }
}

const summary = `${flags.candidate} against ${flags.baseline}, ${runs} runs with --root ${flags.root}. Of ${first.length} measures, ${suspects.length} needed a second round`;
process.exitCode = report.end(summary, { root: flags.root, runs, first, second }, wrong);
