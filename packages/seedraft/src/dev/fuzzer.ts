/**
 * Each save is first loaded in a child process, which later fuzzes it. So code that hangs or exits
 * while loading never reaches the member. A spare process is started in advance for the next save.
 */
import { type ChildProcess, fork } from 'node:child_process';
import type { Logger } from '../../../server/src/index.ts';
import type { Bundle } from '../../../support/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import type { FuzzReport } from '../../../viewer/src/index.ts';
import type { Variables } from './env-files.ts';
import type { Watcher } from './watcher.ts';

export type SavedConfig = Pick<Bundle, 'file' | 'module'>;

export interface SavedCode extends SavedConfig {
  /** The variables from `.env` files. */
  readonly variables: Variables;
}

export interface SearchRequest {
  readonly config: SavedConfig | null;
}

/** The child reports these at any time, between its answers. */
export type FileAccess =
  | { readonly read: string; readonly stamp: string }
  | { readonly written: string; readonly isNew: boolean };

interface Project {
  readonly watcher: Watcher;
  buildConfig(): Promise<SavedConfig | null>;
}

/** These timeouts, in ms, are generous: they serve only to end code that hangs. */
const LOAD_TIMEOUT = 20_000;
const SEARCH_TIMEOUT = 120_000;
const INSPECT_FLAG = /--inspect\S*/g;
const WAITING: FuzzReport = {
  status: 'off',
  text: 'The last save has not been fuzzed. Fuzzing starts once the saved code has loaded.',
};

/** The child answers when it has started, loaded the code, loaded the config, and searched. */
class FuzzerProcess {
  readonly #child: ChildProcess;
  readonly #ended: Promise<Error>;
  readonly #started: Promise<unknown>;
  #onAnswer: (answer: unknown) => void = () => {};

  constructor(given: NodeJS.ProcessEnv, watcher: Watcher) {
    // The search must not stop at the user's breakpoints, even if an editor attaches automatically.
    const { VSCODE_INSPECTOR_OPTIONS: _, NODE_OPTIONS = '', ...env } = given;
    this.#child = fork(new URL('./fuzzer-process.js', import.meta.url), {
      env: { ...env, NODE_OPTIONS: NODE_OPTIONS.replace(INSPECT_FLAG, '') },
      execArgv: process.execArgv.filter((flag) => !flag.match(INSPECT_FLAG)),
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    // The watchdog writes the name of a hanging handler to stderr just before it ends the process.
    let lastOutput = '';
    this.#child.stderr!.on('data', (text: Buffer) => {
      lastOutput = String(text);
    });
    this.#ended = new Promise((resolve) => {
      this.#child.on('error', resolve).on('close', (code, signal) => {
        const ending = `the code has ended its process (${signal ?? `exit code ${code}`})`;
        resolve(new Error(/^FAIL (.*)/m.exec(lastOutput)?.[1] ?? ending));
      });
    });
    this.#child.on('message', (message: FileAccess | FuzzReport | string) => {
      if (typeof message === 'string' || 'status' in message) this.#onAnswer(message);
      else if ('read' in message) watcher.add(message.read, message.stamp);
      else watcher.addOutput(message.written, message.isNew);
    });
    this.#started = this.#next();
  }

  /** Resolves with the answer, or with an Error if there is none. */
  async ask(message: SavedCode | SearchRequest | 'search', timeout: number): Promise<unknown> {
    await this.#started;
    this.#child.send(message, () => {});
    return new Promise((resolve) => {
      const timer = setTimeout(
        resolve,
        timeout,
        new Error(`the code has not returned within ${timeout / 1000} s`),
      );
      void this.#next()
        .then(resolve)
        .then(() => clearTimeout(timer));
    });
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }

  #next(): Promise<unknown> {
    return Promise.race([
      this.#ended,
      new Promise((resolve) => {
        this.#onAnswer = resolve;
      }),
    ]);
  }
}

export class Fuzzer {
  report: FuzzReport;
  readonly #project: Project;
  readonly #logger: Logger;
  /** This lacks the variables from `.env` files, which may change before a spare is used. */
  readonly #env = { ...process.env };
  #isEnabled: boolean;
  #spare: FuzzerProcess | null = null;
  #current: FuzzerProcess | null = null;

  constructor(isEnabled: boolean, project: Project, logger: Logger) {
    this.#project = project;
    this.#isEnabled = isEnabled;
    this.#logger = logger;
    this.report = isEnabled
      ? WAITING
      : { status: 'off', text: 'Saves are not fuzzed, because dev was started with --no-fuzz.' };
  }

  /** Starts the process for the next save. */
  prepare(): void {
    if (this.#isEnabled) this.#spare ??= new FuzzerProcess(this.#env, this.#project.watcher);
  }

  /**
   * Stops the search on the previous code, which would compete with the reload for the CPU. Its
   * result is forgotten too, since it says nothing about the new code.
   */
  cancel(): void {
    this.#current?.kill();
    this.#current = null;
    if (this.#isEnabled) this.report = WAITING;
  }

  /** Loads the code in the child process, and throws UsageError if that hangs or exits. */
  async load(code: SavedCode): Promise<void> {
    [this.#current, this.#spare] = [this.#spare, null];
    const answer = await this.#current?.ask(code, LOAD_TIMEOUT);
    if (answer instanceof Error)
      throw new UsageError(`${code.file}: while the file was loading, ${answer.message}.`);
  }

  /** Starts fuzzing the code that was loaded last. Resolves once the config has loaded. */
  async search(): Promise<void> {
    const child = this.#current;
    if (child === null) return;
    this.report = { status: 'running', text: 'Searching for calls that break the saved code ...' };
    this.#logger.info('fuzzing the saved code');
    const config = await this.#project.buildConfig().catch((error: Error) => error);
    const loaded = config instanceof Error ? config : await child.ask({ config }, LOAD_TIMEOUT);
    const searched =
      loaded instanceof Error ? Promise.resolve(loaded) : child.ask('search', SEARCH_TIMEOUT);
    void searched.then((answer) => {
      child.kill();
      if (child !== this.#current) return;
      if (answer instanceof Error) {
        const text =
          answer === config
            ? `The search cannot run: ${answer.message}`
            : `The search has stopped: ${answer.message}.`;
        this.report = { status: 'failed', text };
      } else this.report = answer as FuzzReport;
      const { status, text } = this.report;
      this.#logger[status === 'passed' ? 'info' : status === 'found' ? 'error' : 'warn'](
        `fuzz: ${text}`,
      );
    });
  }

  readonly stop = (): void => {
    this.#isEnabled = false;
    this.cancel();
    this.#spare?.kill();
    this.#spare = null;
  };
}
