/** Fuzzes the saved code for a few seconds without a cluster, and describes the result. */
import { stripVTControlCharacters } from 'node:util';
import {
  type RunResult,
  record,
  searchBudget,
  searchPlan,
  withoutClusterFor,
} from '../../../../sim/src/index.ts';
import { commandLine } from '../../../support/src/index.ts';
import type { RunsWithoutCluster } from '../../../testbed/src/index.ts';
import {
  type Config,
  causeLines,
  ExercisedSums,
  findScenarios,
  hardlyRan,
  knownNotes,
  loadScenario,
  runBundle,
  subjectOfConfig,
  systemOf,
  withWatchdog,
} from '../../../testbed/src/index.ts';
import type { FuzzReport } from '../../../viewer/src/index.ts';
import { type OnRead, recordReads } from './file-access.ts';
import type { SavedCode, SavedConfig, SearchRequest } from './fuzzer.ts';
import { SearchClock } from './search-clock.ts';

/** No further seed begins after this time, in ms. */
const SEARCH_TIME = 2000;
const SCENARIO = 'machine';

interface Subject {
  readonly file: string;
  readonly config: Config;
}

/**
 * Loads the code, and returns the next step, which loads the config. That returns the last step,
 * which searches. No step rejects: the search reports the errors of all three.
 */
export async function loadForSearch(code: SavedCode, onRead: OnRead) {
  const loaded = runBundle(code);
  await loaded.catch(() => {});

  async function loadSubject(saved: SavedConfig | null): Promise<Subject> {
    const config = saved && (await recordReads(saved.module, () => runBundle(saved), onRead));
    return config && 'machine' in config
      ? { file: saved.file, config }
      : { file: code.file, config: await loaded };
  }

  return async ({ config }: SearchRequest) => {
    const subject = loadSubject(config);
    await subject.catch(() => {});
    return (): Promise<FuzzReport> =>
      subject
        .then((one) => withWatchdog(() => search(one, Object.keys(code.variables))))
        .catch((error) => ({ status: 'failed', text: `The search cannot run: ${error.message}` }));
  };
}

function search({ file, config }: Subject, variables: readonly string[]): FuzzReport {
  const reminder =
    variables.length > 0
      ? `\nThat command reads no .env file, so set these first if your code needs them: ${variables.join(', ')}`
      : '';
  const scenario = loadScenario(findScenarios([SCENARIO])[0]!);
  const own = systemOf(config);
  const clock = new SearchClock();
  let seeds = 0;
  const passed: RunResult[] = [];
  do {
    const plan = searchPlan(scenario, String(passed.length + 1), subjectOfConfig(config));
    if (plan === null)
      throw new Error(`${file} has no definition with tables, which the search needs.`);
    (withoutClusterFor(plan, own) as RunsWithoutCluster).application.deadline = clock;
    const { result, recording } = record(plan, { own });
    if (result.rule !== null) {
      const lines = causeLines({
        sentence: result.sentence,
        diagnosis: recording.header.diagnosis,
      });
      const repeat = commandLine('run', SCENARIO, '--seed', plan.seed, '--config', file);
      return {
        status: 'found',
        text: stripVTControlCharacters([...lines, `Repeat it: ${repeat}${reminder}`].join('\n')),
      };
    }
    if (result.verdict !== 'pass') throw new Error(result.reason ?? result.verdict);
    passed.push({
      ...result,
      warnings: [...(result.warnings ?? []), ...knownNotes(config.known, result)],
    });
    seeds += Math.min(1, (clock.stoppedAt ?? Infinity) / searchBudget(plan));
  } while (clock.elapsed < SEARCH_TIME);
  const extent = `${seeds < 1 ? `${Math.max(1, Math.floor(100 * seeds))} % of a seed` : `${seeds.toFixed(1)} seeds`} in ${Math.round(clock.elapsed / 1000)} s`;
  const further =
    seeds < 1 ? `\nSearch further: ${commandLine('fuzz', '--config', file)}${reminder}` : '';
  return { status: 'passed', text: describePass(passed, extent) + further };
}

export function describePass(results: readonly RunResult[], extent: string): string {
  const all = new ExercisedSums();
  for (const one of results) all.add(one);
  const { handlers = [], search: depth } = all.sums;
  const { steps, operations } = depth!;
  const rare = handlers
    .filter((one) => one.kind === 'command' && one.accepted > 0 && hardlyRan(one, operations))
    .map(({ name, accepted, rejected }) => `${name} (${accepted} of ${accepted + rejected})`);
  const untested = new Set(handlers.map(({ name }) => name));
  for (const { name, accepted } of handlers) if (accepted > 0) untested.delete(name);
  return [
    `Nothing ${results.some(({ known }) => known) ? 'new ' : ''}broke in ${operations.toLocaleString('en')} operations, up to ${steps.toLocaleString('en')} steps deep (${extent}).`,
    ...(untested.size > 0
      ? [`These handlers never succeeded, and so are untested: ${[...untested].join(', ')}.`]
      : []),
    ...(rare.length > 0
      ? [`These commands seldom succeeded, and so are hardly tested: ${rare.join(', ')}.`]
      : []),
    ...new Set(results.flatMap((one) => one.warnings ?? [])),
  ].join('\n');
}
