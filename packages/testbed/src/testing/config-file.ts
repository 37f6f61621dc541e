/**
 * Finds the file of a config that a test has passed as an object. A file counts only if it
 * reproduces the same run, so that the printed replay command is right.
 */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Plan, RunResult } from '../../../../sim/src/index.ts';
import { userFilesOf } from '../../../support/src/index.ts';
import type { SavedBundle } from '../run-folder/write.ts';

export interface ConfigFile {
  readonly bundle: SavedBundle | null;
  /** The CLI arguments that select this config file. */
  readonly words: readonly string[];
}

/** No file reproduces the run. `cause` says why, if that is known. */
export interface NoConfigFile {
  readonly cause: string | null;
}

export type SearchResult = ConfigFile | NoConfigFile;

export interface Wanted extends Pick<RunResult, 'hash' | 'verdict' | 'rule'> {
  readonly testFiles: readonly string[];
  readonly plan: Plan;
  readonly identity: RunResult['identity'];
}

const MAX_FRAMES = 50;
/** The child's time limit in ms, since the plan may never end with the wrong config. */
const TIMEOUT = 120_000;

/** Returns the user's files on the stack. */
export function callingFiles(): string[] {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = MAX_FRAMES;
  const error = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  return userFilesOf(error);
}

const answers = new WeakMap<object, Map<string, SearchResult>>();

/**
 * Returns the file that exports `config`, if any. The search takes seconds, so its result is
 * cached. Each distinct failure has its own cache entry, because a failure may come from a rule
 * that the test has added, and that the config in the file lacks.
 */
export function findConfigFile(
  config: object,
  testFiles: readonly string[],
  plan: Plan,
  result: RunResult,
): SearchResult {
  const known = answers.getOrInsert(config, new Map());
  const key = JSON.stringify([
    testFiles,
    plan.scenario,
    result.verdict,
    result.rule,
    result.identity,
  ]);
  if (!known.has(key)) known.set(key, search(testFiles, plan, result));
  return known.get(key)!;
}

/** Uses a child process, since bundling is asynchronous and the callers are synchronous. */
function search(
  testFiles: readonly string[],
  plan: Plan,
  { hash, verdict, rule, identity }: RunResult,
): SearchResult {
  const wanted: Wanted = { testFiles, plan, hash, verdict, rule, identity };
  const child = fileURLToPath(new URL('./config-file-child.js', import.meta.url));
  const { status, output } = spawnSync(process.execPath, [child], {
    input: JSON.stringify(wanted),
    // The answer has a pipe of its own, since the user's code may print.
    stdio: ['pipe', 'ignore', 'ignore', 'pipe'],
    encoding: 'utf8',
    maxBuffer: Infinity,
    timeout: TIMEOUT,
  });
  const answer = status === 0 && output[3];
  return answer ? (JSON.parse(answer) as SearchResult) : { cause: null };
}
