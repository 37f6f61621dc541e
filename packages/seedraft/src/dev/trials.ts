/**
 * Each save is first loaded in a child process, which later fuzzes it. So code that hangs or exits
 * while loading never reaches the member. A spare process is started in advance for the next save.
 */
import { type ChildProcess, fork } from 'node:child_process';
import type { Logger } from '#server/serve/log';
import type { Bundle } from '#support/bundle';
import { UsageError } from '#support/exit-codes';
import type { FuzzReport } from '#viewer';

export interface SavedCode extends Pick<Bundle, 'file' | 'module'> {
  /** The project's config, which may test another machine. */
  readonly configFile: string | undefined;
}

/** These timeouts, in ms, are generous: they serve only to end code that hangs. */
const LOAD_TIMEOUT = 20_000;
const SEARCH_TIMEOUT = 120_000;
const INSPECT_FLAG = /--inspect\S*/g;
const WAITING: FuzzReport = {
  status: 'off',
  text: 'Fuzzing starts once the saved code has loaded.',
};

/** The child sends one message when it has started, one after loading, and one after the search. */
class TrialProcess {
  readonly #child: ChildProcess;
  readonly #ended: Promise<Error>;
  readonly #started: Promise<unknown>;

  constructor() {
    // The search must not stop at the user's breakpoints, even if an editor attaches automatically.
    const { VSCODE_INSPECTOR_OPTIONS: _, NODE_OPTIONS = '', ...env } = process.env;
    this.#child = fork(new URL('./trial-process.js', import.meta.url), {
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
    this.#started = this.#next();
  }

  /** Resolves with the answer, or with an Error if there is none. */
  async ask(message: SavedCode | 'search', timeout: number): Promise<unknown> {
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
      new Promise((resolve) => this.#child.once('message', resolve)),
    ]);
  }
}

export class Trials {
  report: FuzzReport;
  readonly #logger: Logger;
  #isEnabled: boolean;
  #spare: TrialProcess | null = null;
  #current: TrialProcess | null = null;

  constructor(isEnabled: boolean, logger: Logger) {
    this.#isEnabled = isEnabled;
    this.#logger = logger;
    this.report = isEnabled ? WAITING : { status: 'off', text: 'Saves are not fuzzed: --no-fuzz.' };
  }

  /** Starts the process for the next save. */
  prepare(): void {
    if (this.#isEnabled) this.#spare ??= new TrialProcess();
  }

  /** Stops the search on the previous code, which would compete with the reload for the CPU. */
  cancel(): void {
    this.#current?.kill();
    this.#current = null;
    if (this.report.status === 'running') this.report = WAITING;
  }

  /** Throws UsageError if the code hangs or exits while it loads. */
  async load(code: SavedCode): Promise<void> {
    [this.#current, this.#spare] = [this.#spare, null];
    const answer = await this.#current?.ask(code, LOAD_TIMEOUT);
    if (answer instanceof Error)
      throw new UsageError(`${code.file}: while the file was loading, ${answer.message}.`);
  }

  /** Fuzzes the code that was loaded last. */
  search(): void {
    const trial = this.#current;
    if (trial === null) return;
    this.report = { status: 'running', text: 'Searching for calls that break the saved code ...' };
    this.#logger.info('fuzzing the saved code');
    void trial.ask('search', SEARCH_TIMEOUT).then((answer) => {
      trial.kill();
      if (trial !== this.#current) return;
      this.report =
        answer instanceof Error
          ? { status: 'failed', text: `The search has stopped: ${answer.message}.` }
          : (answer as FuzzReport);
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
