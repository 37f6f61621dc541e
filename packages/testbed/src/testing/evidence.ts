/** Saves the failed runs of a test, and gives the commands that repeat them. */

import { rmSync } from 'node:fs';
import path from 'node:path';
import { isUsersSystem, type Plan, type RunResult } from '../../../../sim/src/index.ts';
import { commandLine, sanitizeLine, shellWord, shownPath } from '../../../support/src/index.ts';
import { DETAILED_FAILURES } from '../campaign/failure-detail.ts';
import type { ScenarioSource } from '../campaign/task.ts';
import type { Config } from '../config/define.ts';
import { loadedFrom } from '../config/load.ts';
import { findDefaultConfig } from '../config/locate.ts';
import { writeRunFolder } from '../run-folder/write.ts';
import { callingFiles, findConfigFile, type SearchResult } from './config-file.ts';

export interface FailedRun {
  readonly plan: Plan;
  /** The run's result, including its recorded choices. */
  readonly result: RunResult;
  /** The seed that the test has asked for. */
  readonly seed: string;
}

const noFile = (): string =>
  `To replay this run, make its config the default export of a file. No default export of the files that this test imports reproduces the run. If you already export the config, \`${commandLine('fuzz', '--config', 'YOUR_CONFIG')}\` may show why it behaves differently outside the test. Then`;

/** The folder that a matcher has last saved in each test. */
const latestFolders = new WeakMap<object, string>();

/**
 * Saves one scenario's failures. Construct it during a call from the test file, since the
 * constructor finds that file on the call stack.
 */
export class Evidence {
  readonly #source: ScenarioSource;
  readonly #config: Config | undefined;
  readonly #out: string;
  readonly #testFiles = callingFiles();
  #kept = 0;
  #folder: string | undefined;

  constructor(source: ScenarioSource, config: Config | undefined, out: string) {
    this.#source = source;
    this.#config = config;
    this.#out = out;
  }

  /**
   * Saves a failed run, and returns the replay instructions for its error message. `again` is the
   * command that reruns this test. Never throws, since an error here must not hide the failure.
   */
  keep(run: FailedRun, again?: string): string[] {
    try {
      this.#kept += 1;
      if (this.#kept <= DETAILED_FAILURES) return this.#keep(run, again);
      const why = `only the first ${DETAILED_FAILURES} failures get a run folder; to get one for this test, run it alone`;
      return [line('No run folder', why), ...command('Replay it', again)];
    } catch (error) {
      return [line('No run folder', (error as Error).message), ...command('Replay it', again)];
    }
  }

  /**
   * Saves a failed run as `keep` does, but first deletes the run that this test saved before.
   * Otherwise a property test would leave a folder for every failure while it shrinks.
   */
  replace(run: FailedRun, test: object = {}): string[] {
    const earlier = latestFolders.get(test);
    latestFolders.delete(test);
    try {
      if (earlier !== undefined) rmSync(earlier, { recursive: true, force: true });
    } catch {
      // An error in deleting the old folder must not hide the test's failure.
    }
    this.#folder = undefined;
    const lines = this.keep(run);
    if (this.#folder !== undefined) latestFolders.set(test, this.#folder);
    return lines;
  }

  /** Like `keep`, for a run that was aborted for hanging, and so has no run folder. */
  ofEndless(again?: string): string[] {
    return command('Replay it', again);
  }

  #keep(run: FailedRun, again?: string): string[] {
    const { plan, result } = run;
    // A scenario that is written in the test has no name on the command line.
    const source = this.#source.origin === undefined ? this.#source.file : '';
    const getsFolder = result.verdict !== 'inconclusive' && result.verdict !== 'mistake';
    // The search for the config's file takes seconds, and here no command would name that file.
    if (!getsFolder && source === '' && plan.races !== 'all') return command('Replay it', again);

    const found = this.#fileOf(run);
    const lines: string[] = [];
    let folder: string | undefined;
    try {
      if (getsFolder) {
        const bundle = 'words' in found ? found.bundle : null;
        folder = shownPath(writeRunFolder(this.#out, { source, plan, result, bundle }));
        this.#folder = path.resolve(folder);
      }
    } catch (error) {
      lines.push(line('No run folder', (error as Error).message));
    }

    if ('cause' in found) {
      const replay = commandLine('replay', folder ?? '', '--config', 'YOUR_CONFIG');
      // The trapped call may belong to another config that the test imports, so both hints appear.
      const hints = [`${noFile()}: ${replay}`, ...(found.cause === null ? [] : [found.cause])];
      const kept = folder === undefined ? [] : [line('Run folder', folder), ...hints];
      return [...lines, ...command('Replay it', again), ...kept];
    }

    const own = (label: string, ...words: string[]): string[] =>
      command(label, commandLine(...words, ...found.words));
    lines.push(...(folder ? own('Replay it', 'replay', folder) : command('Replay it', again)));
    if (plan.races === 'all')
      return [...lines, ...own('Save each race', 'races', '--seed', plan.seed)];
    // Suggest no further commands for a search. Its calls are already shrunk, and the CLI would
    // search differently, since it also uses the constants in the module's source.
    if (result.search !== undefined) return lines;
    if (folder && result.rule !== null) lines.push(...own('Explain it', 'explain', folder));
    // The plan of `1+calm` has the seed 1, while that of a series names the cluster that failed.
    const seed = [source, '--seed', run.seed.startsWith(plan.seed) ? run.seed : plan.seed];
    if (source !== '') lines.push(...own('Run it again', 'run', ...seed));
    const shrunk = source === '' ? folder && [folder] : seed;
    if (shrunk && result.rule !== null) lines.push(...own('Shrink it', 'shrink', ...shrunk));
    return lines;
  }

  #fileOf({ plan, result }: FailedRun): SearchResult {
    if (!isUsersSystem(plan.workload.kind))
      return { bundle: null, words: findDefaultConfig(false) === undefined ? [] : ['--no-config'] };
    if (this.#config === undefined) return { cause: null };
    return (
      loadedFrom.get(this.#config) ?? findConfigFile(this.#config, this.#testFiles, plan, result)
    );
  }
}

const line = (label: string, text: string): string =>
  `${`${label}:`.padEnd(17)} ${sanitizeLine(text)}`;

/** Formats a command, with `cd` if a package manager has changed the working directory. */
function command(label: string, text: string | undefined): string[] {
  if (text === undefined) return [];
  const [here, typedIn = here] = [process.cwd(), process.env.INIT_CWD];
  const isElsewhere = path.resolve(typedIn) !== here;
  return [line(label, isElsewhere ? `cd ${shellWord(shownPath(here, typedIn))} && ${text}` : text)];
}
