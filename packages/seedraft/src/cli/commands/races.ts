/** `seedraft races`: finds races between the requests of the user's client. */

import pc from 'picocolors';
import { type Plan, type RunResult, run, scenarioToPlan } from 'seedraft/sim';
import { sanitizeBlock, sanitizeLine } from '#support/escape';
import { UsageError } from '#support/exit-codes';
import { commandLine } from '#support/shell';
import { planOptions, systemOf } from '#testbed/config/define';
import { type ActiveConfig, CONFIG_FILE, findConfig } from '#testbed/config/load';
import { type SavedRace, saveRace } from '#testbed/programs/saved-races';
import { annotation } from '#testbed/reporters/github';
import { plural, wrap } from '#testbed/reporters/layout';
import { allowingLine, raceText, searchLines } from '#testbed/reporters/races';
import { statusLine } from '#testbed/reporters/status-line';
import { assertWritable } from '#testbed/run-folder/write';
import { loadScenario, RACES } from '#testbed/scenarios';
import type { CliCommand } from '../command.ts';
import { exitWith, note, out, outObject, warn } from '../output.ts';
import { prepareJunit, writeJunit } from '../shared/publish.ts';
import { assertNoMistake, verdictExit } from './run.ts';

interface RacesFlags {
  readonly seed: string;
  readonly out: string;
  readonly config?: string;
  readonly json?: boolean;
  readonly junit?: string;
}

export function addRaces(program: CliCommand): void {
  program
    .command('races')
    .description(
      'Sends each step of your client twice, with the next step, and for two users, in turn and at ' +
        'once. Fails if PostgreSQL or Redis then holds what no sequence of these requests leaves.',
    )
    .option('--seed <text>', 'decides random ids and delays', '1')
    .option('--out <dir>', 'directory for the run folders of findings', 'runs')
    .option('--junit <file>', 'also write the result as JUnit XML')
    .option('--json', 'print one JSON object on stdout')
    .option('--config <file>', `your programs and their client (default: ./${CONFIG_FILE})`)
    .examples(
      ['races', 'every race of the client, the gravest finding first'],
      ['races --junit races.xml', 'in CI'],
    )
    .runs((flags: RacesFlags) => findRaces(flags));
}

async function findRaces(flags: RacesFlags): Promise<number> {
  if (flags.seed === '') throw new UsageError('--seed: give some text, such as --seed 1.');
  const activeConfig = await findConfig(flags.config);
  const { config } = activeConfig;
  if (config === null || !('programs' in config)) {
    throw new UsageError(
      `races needs a ${CONFIG_FILE} with your service, its database and a client: defineConfig({ programs: { db: postgres(), app: program('./app.js') }, client: './client.js' }), from 'seedraft/programs'.`,
    );
  }
  assertWritable(flags.out);
  prepareJunit(flags);

  const plan = scenarioToPlan(loadScenario(RACES), flags.seed, planOptions(config));
  const { result, saved } = search(plan, flags.out, activeConfig);
  assertNoMistake(result);

  const again = commandLine('explain', 'races', '--seed', flags.seed, ...activeConfig.words);
  if (flags.json) outObject(jsonOf(result, saved, flags.seed));
  else out([...saved.map(savedText), wrap(verdictLines(result, again).join('\n'))].join('\n\n'));
  if (process.env.GITHUB_ACTIONS === 'true') {
    for (const { finding, replay } of saved)
      note(
        annotation(finding.headline, [...finding.differences, `Replay it: ${replay}`].join('\n')),
      );
  }

  const { racesXml } =
    flags.junit === undefined ? {} : await import('#testbed/reporters/races-junit');
  const problem = racesXml === undefined ? null : writeJunit(flags.junit!, racesXml(result, saved));
  if (problem !== null) warn(problem);
  return exitWith(verdictExit(result), problem !== null);
}

function search(
  plan: Plan,
  folder: string,
  activeConfig: ActiveConfig,
): { result: RunResult; saved: SavedRace[] } {
  const status = statusLine(false);
  const onProgress = (text: string): void => status.update(() => sanitizeLine(text));
  try {
    const result = run(plan, { own: systemOf(activeConfig.config), onProgress });
    const saved = (result.races?.findings ?? []).map((finding, at, { length }) => {
      onProgress(`saving finding ${at + 1} of ${length}`);
      return saveRace(plan, finding, folder, activeConfig);
    });
    return { result, saved };
  } finally {
    status.stop();
  }
}

function savedText({ finding, folder, replay, picture, note: why }: SavedRace): string {
  const explain = replay.replace(' replay ', ' explain ');
  return [
    raceText(finding),
    ...(why === null ? [] : [`${pc.bold('Note:')}       ${sanitizeBlock(why)}`]),
    `${pc.bold('Replay it:')}  ${replay}`,
    ...(folder === null ? [] : [`${pc.bold('Explain it:')} ${explain}`]),
    ...(picture === null ? [] : [`${pc.bold('See it:')}     ${sanitizeLine(picture)}`]),
  ].join('\n');
}

function verdictLines(
  { verdict, rule, sentence, reason, races, limits = [], warnings = [] }: RunResult,
  explain: string,
): string[] {
  const { length } = races?.findings ?? [];
  const caveats = [...limits, ...warnings].map((line) => `Note: ${sanitizeBlock(line)}`);
  const tried = races === undefined || races.steps.length === 0 ? [] : searchLines(races);
  if (verdict === 'pass')
    return [`${pc.green(pc.bold('PASS'))} no race was found`, ...tried, ...caveats];
  if (rule === 'RACE')
    return [`${pc.red(pc.bold('FAIL'))} ${plural(length, 'race')} found`, ...tried, ...caveats];

  const heading =
    rule !== null ? 'FAIL' : verdict === 'error' ? 'SEEDRAFT ITSELF FAILED' : 'INCONCLUSIVE';
  return [
    `${pc.red(pc.bold(heading))} ${sanitizeBlock(sentence ?? reason ?? '')}`,
    ...(rule === null ? [] : [`${pc.bold('Explain it:')} ${explain}`]),
    ...tried,
    ...caveats,
  ];
}

function jsonOf(result: RunResult, saved: readonly SavedRace[], seed: string): object {
  const { verdict, rule, sentence, reason, hash, races, limits = [], warnings = [] } = result;
  const findings = saved.map(({ finding, picture: _, ...run }) => ({
    ...finding,
    allow: allowingLine(finding),
    ...run,
  }));
  return {
    verdict,
    exit: verdictExit(result),
    rule,
    sentence,
    reason,
    seed,
    hash,
    ...races,
    findings,
    limits,
    warnings,
  };
}
