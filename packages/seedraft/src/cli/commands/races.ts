/** `seedraft races`: finds races between the requests of the user's client. */

import {
  type Plan,
  type RaceFinding,
  type RunResult,
  run,
  scenarioToPlan,
} from '../../../../../sim/src/index.ts';
import {
  bold,
  commandLine,
  green,
  red,
  sanitizeBlock,
  sanitizeLine,
  UsageError,
} from '../../../../support/src/index.ts';
import {
  type ActiveConfig,
  allowingLine,
  alsoInLines,
  annotation,
  assertWritable,
  CONFIG_FILE,
  failing,
  findConfig,
  type JudgedResult,
  loadScenario,
  plural,
  RACES,
  raceText,
  type SavedRace,
  saveRaces,
  searchLines,
  statusLine,
  subjectOfConfig,
  systemOf,
  untestedLines,
  verdictExit,
  withUntested,
  wrap,
} from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { exitWith, note, out, outObject, warn } from '../output.ts';
import { prepareJunit, writeJunit } from '../shared/publish.ts';
import { addUntestedFlag, type UntestedFlag } from '../shared/scenario-flags.ts';
import { assertNoMistake } from './run.ts';

interface RacesFlags extends UntestedFlag {
  readonly step?: string;
  readonly seed: string;
  readonly out: string;
  readonly config?: string;
  readonly json?: boolean;
  readonly junit?: string;
}

const DEFAULT_SEED = '1';
const HEADINGS: Partial<Record<RunResult['verdict'], string>> = {
  error: 'SEEDRAFT ITSELF FAILED',
  mistake: 'STOPPED',
};

export function addRaces(program: CliCommand): void {
  program
    .command('races')
    .description(
      'Pairs each step of your client with itself, with the next step, and with the same step of another user. Sends each pair both sequentially and ' +
        'concurrently. Fails if the answers, rows, keys or calls to other programs match no sequence of these requests.',
    )
    .option('--step <name>', 'try only the races of this step')
    .option('--seed <text>', 'decides random ids and delays', DEFAULT_SEED)
    .option('--out <dir>', 'directory for the run folders of findings', 'runs')
    .option('--junit <file>', 'also write the result as JUnit XML')
    .use(addUntestedFlag)
    .option('--json', 'print one JSON object on stdout')
    .option('--config <file>', `your programs and their client (default: ./${CONFIG_FILE})`)
    .examples(
      ['races', 'every race of the client'],
      ['races --step pay', 'one step, after a fix'],
      ['races --junit races.xml', 'in CI'],
    )
    .runs((flags: RacesFlags) => findRaces(flags));
}

async function findRaces(flags: RacesFlags): Promise<number> {
  if (flags.seed === '') throw new UsageError('--seed: give some text, such as --seed 1.');
  const activeConfig = await findConfig(flags.config);
  const { config } = activeConfig;
  const subject = subjectOfConfig(config);
  if (config === null || subject.kind !== 'programs') {
    throw new UsageError(
      `races needs a ${CONFIG_FILE} with your service, its database and a client: defineConfig({ programs: { db: postgres(), app: program('./app.js') }, client: './client.js' }), from 'seedraft/programs'.`,
    );
  }
  assertWritable(flags.out);
  prepareJunit(flags);

  const scenario = loadScenario(RACES);
  const whole = scenarioToPlan(scenario, flags.seed, subject);
  const plan = flags.step === undefined ? whole : { ...whole, raceStep: flags.step };
  const searched = search(plan, flags, activeConfig);
  const result = withUntested(scenario, plan, searched, { ...flags, waive: config.waive });
  // The findings before a mistake are still saved and reported.
  if (!result.races?.findings.length) assertNoMistake(result);
  const saved = saveRaces(plan, result, flags.out, activeConfig);
  const exit = verdictExit(result);

  const { words } = activeConfig;
  if (flags.json) outObject(toJson(result, saved, flags.seed, exit));
  else {
    const explain = commandLine('explain', 'races', '--seed', flags.seed, ...words);
    const verdict = wrap(verdictLines(result, explain).join('\n'));
    out([...saved.map((one) => savedText(one, result, flags.seed, words)), verdict].join('\n\n'));
  }
  if (process.env.GITHUB_ACTIONS === 'true') {
    for (const { finding, replay } of saved)
      note(
        annotation(finding.headline, [...finding.differences, `Replay it: ${replay}`].join('\n')),
      );
  }

  const { racesXml } =
    flags.junit === undefined
      ? {}
      : await import('../../../../testbed/src/reporters/races-junit.ts');
  const problem =
    racesXml === undefined
      ? null
      : writeJunit(flags.junit!, racesXml(result, saved, failing(result.untested)));
  if (problem !== null) warn(problem);
  return exitWith(exit, problem !== null);
}

/** Prints each finding as soon as it is made, so that a timeout in CI does not lose it. */
function search(plan: Plan, { json }: RacesFlags, { config }: ActiveConfig): RunResult {
  using status = statusLine(false);
  const onProgress = (progress: string | RaceFinding): void => {
    if (typeof progress === 'string') status.update(() => sanitizeLine(progress));
    else {
      status.stop();
      (json ? note : out)(`${raceText(progress)}\n`);
    }
  };
  const record = { choices: true, history: true };
  return run(plan, { own: systemOf(config), onProgress, record });
}

function savedText(
  { finding, folder, replay, note: why }: SavedRace,
  { races }: RunResult,
  seed: string,
  words: readonly string[],
): string {
  const step = races!.coverage.find(({ name }) =>
    ` + ${finding.name} + `.includes(` + ${name} + `),
  )!;
  const seeded = seed === DEFAULT_SEED ? [] : ['--seed', seed];
  const ofFolder =
    folder === null
      ? [`${bold('Note:')}       ${sanitizeBlock(why!)}`]
      : [
          `${bold('Explain it:')} ${commandLine('explain', folder, ...words)}`,
          `${bold('See it:')}     ${commandLine('report', folder, ...words)}`,
        ];
  return [
    ...[finding.headline, ...alsoInLines(finding)].map((line) => wrap(sanitizeLine(line))),
    `${bold('Replay it:')}  ${replay}`,
    ...ofFolder,
    `${bold('Fixed it?')}   ${sanitizeLine(commandLine('races', '--step', step.name, ...seeded, ...words))}`,
  ].join('\n');
}

function verdictLines(result: JudgedResult, explain: string): string[] {
  const { verdict, rule, sentence, reason, races, limits = [], warnings = [] } = result;
  const { length } = races?.findings ?? [];
  const caveats = [...limits, ...warnings].map((line) => `Note: ${sanitizeBlock(line)}`);
  const { untested } = result;
  const tried = [...(races ? searchLines(races) : []), ...untestedLines(untested, true)];
  if (verdict === 'pass') {
    const { coverage } = races!;
    const { length: raced } = coverage.filter(({ orders }) => orders > 0);
    const found = `no race was found; tried ${raced < coverage.length ? `${raced} of ` : ''}${plural(coverage.length, 'step')}`;
    const gap = `${plural(untested.length, 'step')} could not be fully tested`;
    const headline =
      failing(untested).length > 0
        ? `${red(bold('FAIL'))} ${gap}; ${found}`
        : `${green(bold('PASS'))} ${found}${untested.length === 0 ? '' : `; ${gap}`}`;
    return [headline, ...tried, ...caveats];
  }
  if (rule === 'RACE')
    return [`${red(bold('FAIL'))} ${plural(length, 'race')} found`, ...tried, ...caveats];

  const heading = rule === null ? (HEADINGS[verdict] ?? 'INCONCLUSIVE') : 'FAIL';
  return [
    `${red(bold(heading))} ${sanitizeBlock(sentence ?? reason ?? '')}`,
    ...(rule === null ? [] : [`${bold('Explain it:')} ${explain}`]),
    ...tried,
    ...caveats,
  ];
}

function toJson(
  result: JudgedResult,
  saved: readonly SavedRace[],
  seed: string,
  exit: number,
): object {
  const { verdict, rule, sentence, reason, hash, races, limits = [], warnings = [] } = result;
  const findings = saved.map(({ finding, ...run }) => ({
    ...finding,
    allow: allowingLine(finding),
    ...run,
  }));
  return {
    verdict,
    exit,
    rule,
    sentence,
    reason,
    seed,
    hash,
    ...races,
    findings,
    untested: result.untested,
    limits,
    warnings,
  };
}
