/** `seedraft report`: draws a run as a page for a browser. */
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { commandLine, EXIT, shownPath } from '../../../../support/src/index.ts';
import {
  type ActiveConfig,
  inOwnTask,
  RECORD_FILE,
  REPORT_FILE,
  readRecordedRun,
  recordRun,
  runFolderName,
  SHRUNK,
  systemOf,
  writeReport,
} from '../../../../testbed/src/index.ts';
import type { ReportedRun } from '../../../../viewer/src/index.ts';
import type { CliCommand } from '../command.ts';
import { note, out, outObject } from '../output.ts';
import { addScenarioFlags } from '../shared/scenario-flags.ts';
import {
  addRunArgument,
  compareWithRecorded,
  type SelectedRun,
  type SelectRunFlags,
  selectRun,
} from '../shared/select-run.ts';

interface ReportFlags extends SelectRunFlags {
  readonly out?: string;
}

export function addReport(program: CliCommand): void {
  program
    .command('report')
    .description(
      'Reruns a run and writes an offline HTML page that shows messages, roles, ' +
        'terms, faults, logs and clients at any moment. After `shrink` it shows both runs.',
    )
    .use((command) => addRunArgument(command, 'the seed to run'))
    .option('--out <file>', `file for the page (default: ${REPORT_FILE} in the run folder)`)
    .use(addScenarioFlags)
    .examples(
      ['report runs/swarm-seed-17', 'writes runs/swarm-seed-17/report.html'],
      ['report paper/figure-8 --seed 1', 'figure 8 of the Raft paper'],
    )
    .runs((name: string, flags: ReportFlags) => report(name, flags));
}

async function report(name: string, flags: ReportFlags): Promise<number> {
  const one = await selectRun(name, flags, 'report');
  const drawn = await inOwnTask(() =>
    one.folder === null
      ? [scenarioRun(one, flags.seed!)]
      : folderRuns(one.folder, one.activeConfig),
  );
  if (drawn === null) return EXIT.nondeterminism;
  const file =
    one.folder === null
      ? `${runFolderName(one.plan.scenario, one.plan.seed)}.html`
      : path.join(one.folder, REPORT_FILE);
  const bytes = writeReport(flags.out ?? file, drawn);
  printResult(shownPath(flags.out ?? file), bytes, drawn, flags.json === true);
  return EXIT.pass;
}

/** A scenario that documents a known-bad configuration is drawn like any other failure. */
function scenarioRun(
  { plan, source, activeConfig: { config, words } }: SelectedRun,
  seed: string,
): ReportedRun {
  const replay = commandLine('run', source, '--seed', seed, ...words);
  const shown = { name: 'raw', plan: { ...plan, expect: 'pass' }, replay } as const;
  return recordRun(shown, systemOf(config)).run;
}

/** Records the runs of a folder, the shrunk one first. Returns null if one no longer reproduces. */
function folderRuns(name: string, { bundle, config, words }: ActiveConfig): ReportedRun[] | null {
  const shrunk = latestShrunkFolder(name);
  const isShrunk = path.basename(path.resolve(name)).startsWith(SHRUNK);
  const folders = [
    ...(shrunk === null ? [] : [[shrunk, 'shrunk'] as const]),
    [name, isShrunk ? 'shrunk' : 'raw'] as const,
  ];

  const runs: ReportedRun[] = [];
  for (const [folder, runName] of folders) {
    const { plan, record, otherBuild } = readRecordedRun(folder, bundle, 'report');
    const replay = commandLine('replay', shownPath(folder), ...words);
    const { run, result } = recordRun(
      { name: runName, plan, replay, events: record.events },
      systemOf(config, record.finding),
    );
    if (otherBuild !== null) {
      compareWithRecorded({ recordedElsewhere: { plan, record, otherBuild } }, result);
    } else if (result.hash !== record.hash) {
      note(`NOT the recorded run: hash ${result.hash}, recorded ${record.hash}. ${replay}`);
      return null;
    }
    runs.push(run);
  }
  return runs;
}

/** The latest shrunk run in a run folder, or null. */
function latestShrunkFolder(folder: string): string | null {
  const numbered = readdirSync(folder).flatMap((name) => {
    const match = /^shrunk(?:-(\d+))?$/.exec(name);
    return match === null ? [] : [{ name, number: Number(match[1] ?? 1) }];
  });
  const complete = numbered.filter(({ name }) => existsSync(path.join(folder, name, RECORD_FILE)));
  const latest = complete.sort((one, other) => other.number - one.number)[0];
  return latest === undefined ? null : path.join(folder, latest.name);
}

function printResult(
  file: string,
  bytes: number,
  drawn: readonly ReportedRun[],
  json: boolean,
): void {
  const runs = drawn.map(({ name, recording: { header } }) => ({
    name,
    scenario: header.scenario,
    seed: header.seed,
    verdict: header.verdict,
    rule: header.rule,
    events: header.eventCount,
  }));

  if (json) {
    outObject({ file, bytes, runs });
    return;
  }
  const parts = runs.map(({ name, events }) => `${name} ${events} events`);
  out(`${file} (${Math.ceil(bytes / 1000)} kB): ${parts.join('; ')}`);
  out('Open it in a browser; ? on the page lists the keys.');
}
