/**
 * `npm run mutants -- [ID...]` plants each bug and hunts it. A mutant must break its expected rule
 * within its budget, and the build without it must pass the same seeds. A bug in a checker
 * (CHECK-...) must be caught by known verdicts, and a bug in a program by its test. Exits with 1 if
 * a bug survives.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { CHECKER_IDS, type Outcome, tryChecker } from './checkers.ts';
import { HuntProcess } from './hunt-process.ts';
import { applyMutant, type Mutant, type Planted, patchesOf, reversed } from './mutant.ts';
import { MUTANTS, SMOKE } from './mutants.ts';
import { mapConcurrently } from './parallel.ts';
import { PROGRAMS } from './planted/programs.ts';
import { MEMBER_IDS, PROGRAM_IDS, tryAmongMembers, tryProgram } from './program-trials.ts';
import { ROOT } from './root.ts';
import { jsonOf, lineOf, lineOfChecker, saveTable } from './table.ts';
import { type Row, type TrialOptions, tryMutant } from './trials.ts';

const USAGE = `npm run mutants -- [ID...] [options]

  IDs               mutants (M1, LEASE-RESTART, ...), bugs of checkers (CHECK-S10, ...) and of programs (DEAD-LINK, ...); none: all of them
  --smoke           the subset that CI runs every time, in the swarm only
  --only COLUMNS    of swarm,scenarios,outside (default: all three; outside: only S1, S5, S16, S21, linearizability, liveness)
  --since COMMIT    mutants of a change, against the tests that reach them; add --help for more
  --programs        only the program bugs, each checked by its test
  --only members    those that \`seedraft fuzz members\` can find, hunted there by --seeds N (default 10)
  --seeds N         seeds of the swarm within which a mutant must die (default: its own budget)
  --roots N         number of disjoint seed ranges; results are medians (default 1)
  --shrink S        shrink each failure for up to S seconds (default 0: not at all)
  --workers N       mutants to test in parallel (default 2)
  --json            print the results as one JSON object
  --save FILE       write the tables in Markdown; if FILE has their markers (test/mutants/RESULTS.md), update those rows (repeatable)
  --generated       use generated mutants instead (--generated --help)
  --plant ID        patch the working tree instead, to fuzz it by hand (any mutant); --uproot ID takes it out again
`;

function fail(message: string): never {
  console.error(message);
  process.exit(64);
}

function mutantNamed(id: string): Mutant {
  const mutant = MUTANTS.find((known) => known.id.toLowerCase() === id.toLowerCase());
  if (mutant !== undefined) return mutant;
  fail(
    `No mutant ${id}. Known: ${[...MUTANTS.map((known) => known.id), ...CHECKER_IDS, ...PROGRAM_IDS].join(', ')}`,
  );
}

/** Patches the working tree. Writes nothing unless every patch applies exactly once. */
function patch(mutant: Planted, what: string): number {
  const files = [...new Set(patchesOf(mutant).map(({ file }) => file))];
  let texts: string[];
  try {
    texts = files.map((file) =>
      applyMutant(mutant, file, readFileSync(path.join(ROOT, file), 'utf8')),
    );
  } catch (error) {
    fail(
      `${(error as Error).message}\nNothing was ${what} ${files.join(', ')}; git diff shows whether that was done before.`,
    );
  }
  for (const [at, file] of files.entries()) {
    writeFileSync(path.join(ROOT, file), texts[at]!);
  }
  console.log(`${mutant.id} (${mutant.title}) ${what} ${files.join(', ')}. Now: npm run build`);
  return 0;
}

/** Looks up a bug for `--plant`. Bugs in checkers are refused, because fuzzing cannot find them. */
function plantable(id: string): Planted {
  const program = PROGRAMS.find((known) => known.id === id.toUpperCase());
  if (program !== undefined) return program;
  if (!CHECKER_IDS.includes(id.toUpperCase())) return mutantNamed(id);
  fail(`${id} is a bug in a checker and cannot be planted by hand. Run: npm run mutants -- ${id}`);
}

function positive(name: string, text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 1)
    fail(`--${name} takes a positive integer, not ${text}`);
  return value;
}

type ColumnName = 'swarm' | 'scenarios' | 'outside';
const COLUMNS: readonly ColumnName[] = ['swarm', 'scenarios', 'outside'];

function columnsOf(text: string | undefined, smoke: boolean): ReadonlySet<ColumnName> {
  if (text === undefined) return new Set(smoke ? ['swarm'] : COLUMNS);
  const names = text.split(',');
  const columns = COLUMNS.filter((name) => names.includes(name));
  if (columns.length !== names.length)
    fail(`--only takes some of ${COLUMNS.join(',')}, not ${text}`);
  return new Set(columns);
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    help: { type: 'boolean' },
    json: { type: 'boolean', default: false },
    smoke: { type: 'boolean', default: false },
    programs: { type: 'boolean', default: false },
    only: { type: 'string' },
    seeds: { type: 'string' },
    roots: { type: 'string', default: '1' },
    shrink: { type: 'string' },
    workers: { type: 'string', default: '2' },
    save: { type: 'string', multiple: true, default: [] },
    plant: { type: 'string' },
    uproot: { type: 'string' },
  },
});

interface Chosen {
  readonly mutants: readonly Mutant[];
  readonly checkers: readonly string[];
  readonly programs: readonly string[];
}

/** Seeds of `seedraft fuzz members` within which a bug of a program must die. */
const MEMBERS_SEEDS = 10;
const areMembers = values.only === 'members';

function choose(): Chosen {
  if (positionals.length === 0) {
    if (areMembers) return { mutants: [], checkers: [], programs: MEMBER_IDS };
    if (values.programs) return { mutants: [], checkers: [], programs: PROGRAM_IDS };
    if (values.smoke) return { mutants: SMOKE.map(mutantNamed), checkers: [], programs: [] };
    return { mutants: MUTANTS, checkers: CHECKER_IDS, programs: PROGRAM_IDS };
  }
  const ids = positionals.map((id) => id.toUpperCase());
  const checkers = CHECKER_IDS.filter((id) => ids.includes(id));
  const programs = PROGRAM_IDS.filter((id) => ids.includes(id));
  const others = ids.filter((id) => !checkers.includes(id) && !programs.includes(id));
  return { mutants: others.map(mutantNamed), checkers, programs };
}

function trialOptions(): TrialOptions {
  return {
    roots: positive('roots', values.roots),
    seeds: values.seeds === undefined ? null : positive('seeds', values.seeds),
    columns: columnsOf(areMembers ? undefined : values.only, values.smoke),
    timeout: values.shrink === undefined ? 0 : positive('shrink', values.shrink) * 1000,
  };
}

async function runTrials(chosen: Chosen, folder: string): Promise<number> {
  const options = trialOptions();
  const workers = positive('workers', values.workers);
  const print = values.json ? console.error : console.log;

  const outcomes = await mapConcurrently(chosen.checkers, workers, async (id) => {
    const outcome = await tryChecker(id, folder);
    print(lineOfChecker(outcome));
    save([], [outcome]);
    return outcome;
  });

  const programs = await mapConcurrently(chosen.programs, workers, async (id) => {
    const outcome = areMembers
      ? await tryAmongMembers(id, options.seeds ?? MEMBERS_SEEDS)
      : await tryProgram(id, folder);
    print(lineOfChecker(outcome));
    return outcome;
  });

  const clean = await HuntProcess.plant([], folder);
  const rows = await mapConcurrently(chosen.mutants, workers, async (mutant) => {
    const row = await tryMutant(mutant, clean, folder, options);
    print(lineOf(row));
    save([row], []);
    return row;
  });
  await clean.stop();
  return report(rows, outcomes, programs);
}

/** Saves each result at once, because a full run takes hours and may be interrupted. */
function save(rows: readonly Row[], outcomes: readonly Outcome[]): void {
  for (const file of values.save) saveTable(file, rows, outcomes);
}

function report(
  rows: readonly Row[],
  outcomes: readonly Outcome[],
  programs: readonly Outcome[],
): number {
  // A mutant that was only hunted with the black-box rules is allowed to survive.
  const hunted = rows.filter((row) => row.swarm !== null || row.scenarios !== null);
  const dead = hunted.filter((row) => row.killed && row.cleanPasses === true).length;
  const outside = rows.filter((row) => row.outside !== null);
  const seen = outside.filter((row) => row.outside?.killed !== 0).length;
  const caughtOf = (tried: readonly Outcome[]) => tried.filter(({ caught }) => caught).length;
  const all = [...outcomes, ...programs];
  const lines = [
    [dead, hunted.length, 'mutants killed by their expected rule'],
    [seen, outside.length, 'mutants found from outside'],
    [caughtOf(outcomes), outcomes.length, 'bugs of checkers caught'],
    [caughtOf(programs), programs.length, 'bugs of programs caught'],
  ] as const;

  if (values.json) console.log(jsonOf(rows, all));
  else {
    for (const [found, of, what] of lines) if (of > 0) console.log(`${found} of ${of} ${what}`);
  }
  return dead === hunted.length && caughtOf(all) === all.length ? 0 : 1;
}

async function main(): Promise<number> {
  if (values.help) {
    console.log(USAGE);
    return 0;
  }
  if (values.plant !== undefined) return patch(plantable(values.plant), 'planted in');
  if (values.uproot !== undefined) return patch(reversed(plantable(values.uproot)), 'taken out of');
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-mutants-'));
  try {
    return await runTrials(choose(), folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

process.exitCode = await main();
