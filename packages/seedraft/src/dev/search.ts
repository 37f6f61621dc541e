/** Fuzzes the saved code for a few seconds without a cluster, and describes the result. */
import path from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { type RunResult, record } from 'seedraft/sim';
import { searchPlan } from '#simulator';
import { commandLine } from '#support/shell';
import { type Config, planOptions, systemOf } from '#testbed/config/define';
import { runBundle } from '#testbed/config/load';
import { withWatchdog } from '#testbed/endless/main-thread';
import { causeLines } from '#testbed/reporters/failure';
import { findScenarios, loadScenario } from '#testbed/scenarios';
import type { FuzzReport } from '#viewer';
import { Source } from './source.ts';
import type { SavedCode } from './trials.ts';

/** No further seed begins after this time, in ms. */
const SEARCH_TIME = 2000;
const SCENARIO = 'machine';

interface Subject {
  readonly file: string;
  readonly config: Config;
}

/** Loads the code, and returns a function that runs the search. Neither promise rejects. */
export async function loadForSearch(code: SavedCode): Promise<() => Promise<FuzzReport>> {
  const loaded = runBundle(code);
  await loaded.catch(() => {});
  return async () => {
    try {
      const subject = (await loadProjectConfig(code)) ?? { file: code.file, config: await loaded };
      return await withWatchdog(() => search(subject));
    } catch (error) {
      return { status: 'failed', text: `The search cannot run: ${(error as Error).message}` };
    }
  };
}

/** Returns null unless the project has a config that imports the saved definition. */
async function loadProjectConfig({
  file: saved,
  module,
  configFile: file,
}: SavedCode): Promise<Subject | null> {
  if (file === undefined || path.resolve(file) === path.resolve(saved)) return null;
  const source = new Source(file, path.join(path.dirname(module), 'config'));
  const bundle = { file, module: await source.build() };
  const config = source.includes(saved) ? await runBundle(bundle) : null;
  return config !== null && 'machine' in config ? { file, config } : null;
}

function search({ file, config }: Subject): FuzzReport {
  const scenario = loadScenario(findScenarios([SCENARIO])[0]!);
  const end = performance.now() + SEARCH_TIME;
  const passed: RunResult[] = [];
  do {
    const plan = searchPlan(scenario, String(passed.length + 1), planOptions(config));
    if (plan === null) throw new Error(`${file} tests no definition with tables.`);
    const { result, recording } = record(plan, { own: systemOf(config) });
    if (result.rule !== null) {
      const lines = causeLines({
        sentence: result.sentence,
        diagnosis: recording.header.diagnosis,
      });
      const repeat = commandLine('run', SCENARIO, '--seed', plan.seed, '--config', file);
      return {
        status: 'found',
        text: stripVTControlCharacters([...lines, `Repeat it: ${repeat}`].join('\n')),
      };
    }
    if (result.verdict !== 'pass') throw new Error(result.reason ?? result.verdict);
    passed.push(result);
  } while (performance.now() < end);
  return { status: 'passed', text: describePass(passed) };
}

function describePass(results: readonly RunResult[]): string {
  const operations = results.reduce((sum, one) => sum + one.search!.operations, 0);
  const handlers = results.flatMap((one) => one.handlers ?? []);
  const untested = new Set(handlers.map(({ name }) => name));
  for (const { name, accepted } of handlers) if (accepted > 0) untested.delete(name);
  return [
    `Nothing broke in ${operations.toLocaleString('en')} operations.`,
    ...(untested.size > 0
      ? [`These never succeeded, and so are untested: ${[...untested].join(', ')}.`]
      : []),
    ...new Set(results.flatMap((one) => one.warnings ?? [])),
  ].join('\n');
}
