/** The CPU time from the start of `fuzz swarm` until a run breaks the rule of a planted bug. */
import { cpSync, existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { buildSync, transformSync } from 'esbuild';
import { compiledFile, TSC_OUTPUT } from '../../../scripts/link/paths.mjs';
import { applyMutant, type Mutant, patchesOf } from '../../mutants/mutant.ts';
import { mapConcurrently } from '../../mutants/parallel.ts';
import { median } from '../rounds.ts';
import { fuzz, inTemporaryFolder, PROBE } from './command.ts';
import type { Builds } from './throughput.ts';

/** Chosen by the rule in the README before any was measured. Keep them, so that figures compare. */
export const BUGS = [
  'M3',
  'M28',
  'M5',
  'M11',
  'M19',
  'M32',
  'M26',
  'M15',
  'M18',
  'EXPIRY-UNASKED',
  'FRAME',
  'EARLY-TRANSFER',
  'BATCH-INDEX',
  'ROUND-GOES-BACK',
  'IDLE-SESSION',
];
export const ROOTS = ['bench-a', 'bench-b', 'bench-c'];
/** CPU seconds after which a search gives up. */
export const CAP = 25;

export interface Search {
  /** Null if the expected rule did not find it within the cap. */
  readonly seconds: number | null;
  readonly runs: number;
  /** Other rules, or verdicts without a rule, that failed on the way. */
  readonly others: readonly string[];
}

export interface BugTimes {
  readonly id: string;
  readonly rule: string;
  /** One search for each root. */
  readonly baseline: readonly Search[];
  readonly measured: readonly Search[];
  /** The median time of the measured build over that of the baseline; lower is better. */
  readonly ratio: number;
}

export async function benchBug(builds: Builds, id: string, jobs: number): Promise<BugTimes> {
  const bugs = [await bugOf(builds.baseline, id), await bugOf(builds.measured, id)];
  const searches = await inTemporaryFolder(async (folder) => {
    const planted = await Promise.all(
      [builds.baseline, builds.measured].map((build, side) =>
        plant(build, bugs[side]!, path.join(folder, String(side))),
      ),
    );
    const turns = ROOTS.flatMap((root) => planted.map((build, side) => ({ build, side, root })));
    return await mapConcurrently(turns, jobs, ({ build, side, root }) =>
      search(build, bugs[side]!.expectedRule, root),
    );
  });

  const baseline = searches.filter((_, turn) => turn % 2 === 0);
  const measured = searches.filter((_, turn) => turn % 2 === 1);
  // A miss counts in favour of the baseline on either side.
  const ratio =
    median(measured.map(({ seconds }) => seconds ?? Infinity)) /
    median(baseline.map(({ seconds }) => seconds ?? CAP));
  return { id, rule: bugs[1]!.expectedRule, baseline, measured, ratio };
}

async function search(build: string, expected: string, root: string): Promise<Search> {
  const others = new Set<string>();
  let runs = 0;
  const { reading } = await fuzz({
    build,
    // These limits of real time only end a run that hangs.
    args: ['swarm', '--root', root, '--for', '1h', '--unit-timeout', `${4 * CAP}s`],
    isEnough({ seconds, run }) {
      if (run === undefined) return false;
      runs += 1;
      if (run.rule === expected) return true;
      if (run.verdict !== 'pass' && run.verdict !== 'inconclusive') {
        others.add(run.rule ?? run.verdict);
      }
      return seconds > CAP;
    },
  });

  if (reading.run === undefined) others.add('the command ended');
  const isFound = reading.run?.rule === expected && reading.seconds <= CAP;
  return { seconds: isFound ? reading.seconds : null, runs, others: [...others] };
}

/** Each build has its own text of the patch. */
async function bugOf(build: string, id: string): Promise<Mutant> {
  const entryPoints = [path.join(build, 'test/mutants/mutants.ts')];
  const { outputFiles } = buildSync({ entryPoints, bundle: true, write: false, format: 'esm' });
  const url = `data:text/javascript,${encodeURIComponent(outputFiles[0]!.text)}`;
  const { MUTANTS } = (await import(url)) as { MUTANTS: readonly Mutant[] };
  const bug = MUTANTS.find((mutant) => mutant.id === id);
  if (bug === undefined) throw new Error(`${build} has no planted bug ${id}`);
  return bug;
}

/** Copies a build into `copy`, with the bug in it and with a `run` that reports to the probe. */
async function plant(build: string, bug: Mutant, copy: string): Promise<string> {
  const hasOneOutput = existsSync(path.join(build, TSC_OUTPUT));
  for (const name of [
    'package.json',
    'packages',
    'sim',
    'scenarios',
    ...(hasOneOutput ? [TSC_OUTPUT] : []),
  ])
    cpSync(path.join(build, name), path.join(copy, name), { recursive: true });
  symlinkSync(path.join(build, 'node_modules'), path.join(copy, 'node_modules'));
  // In 0.10.0, each package has its own folder for the compiler's output.
  const compiled = (file: string): string =>
    path.join(
      copy,
      hasOneOutput ? compiledFile(file) : file.replace(/\/src\/(.*)ts$/, '/dist/tsc/$1js'),
    );

  for (const file of new Set(patchesOf(bug).map((patch) => patch.file))) {
    const source = applyMutant(bug, file, readFileSync(path.join(build, file), 'utf8'));
    const tsconfigRaw = { compilerOptions: { verbatimModuleSyntax: true } };
    const { code } = transformSync(source, { loader: 'ts', target: 'node26', tsconfigRaw });
    writeFileSync(compiled(file), code.replace(/(from "\.[^"]*)\.ts"/g, '$1.js"'));
  }

  const file = compiled('sim/src/run/run.ts');
  const find = 'export function run(';
  const replace = `import { report as reportToProbe } from '${PROBE}';
export function run(...args) { const result = unreported(...args); reportToProbe(result); return result; }
function unreported(`;
  const probe = { id: 'the probe', title: '', file, find, replace };
  writeFileSync(file, applyMutant(probe, file, readFileSync(file, 'utf8')));
  const { link } = await import(pathToFileURL(path.join(build, 'scripts/link/link.mjs')).href);
  await link(copy);
  return copy;
}
