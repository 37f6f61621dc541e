/**
 * Handles each save: bundles the code, reloads the member, starts fuzzing, and reports problems.
 * Between saves it checks the invariants on the rows, whenever those change.
 */
import { readFileSync } from 'node:fs';
import { createInterface, type Interface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from '../../../server/src/index.ts';
import { importMachine, type Origins, TOP_LEVEL } from '../../../server/src/index.ts';
import { commandLine, UsageError } from '../../../support/src/index.ts';
import type { Choice, FuzzReport } from '../../../viewer/src/index.ts';
import { recordReads } from './file-access.ts';
import type { Fuzzer } from './fuzzer.ts';
import { loadProblem, type Problem } from './problems.ts';
import type { Project } from './project.ts';
import { type Definition, type Reloader, type Running, untilReloaded } from './reloader.ts';

interface Parts {
  readonly project: Project;
  readonly reloader: Reloader;
  readonly fuzzer: Fuzzer;
  readonly origins: Origins;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  /** Whether the code is evaluated anew after a hard stop. */
  readonly reloadsAfterStop: boolean;
}

const CHOICES: Readonly<Record<Choice, string>> = {
  migrate:
    'To run the saved migrate on the rows from before the migration, type migrate and Enter. If dev has kept rows that this code had before, it returns to those rows instead. The current rows are moved aside, and come back if you return to the migrate function that produced them.',
  keep: 'To go on with the rows as they are, type keep and Enter.',
  restore: 'To return to the rows from before the migration, type restore and Enter.',
  reset: 'To begin with empty tables, type reset and Enter. That moves the rows aside.',
};

/** The least time in ms between two checks of the invariants. */
const CHECK_INTERVAL = 200;
/** After a slow check the pause is this many times as long, so that calls are hardly delayed. */
const PAUSE_FACTOR = 10;

export class Session {
  readonly file: string;
  /** Why the saved code does not run. */
  problem: Problem | null = null;
  /** What is wrong with the rows of the code that runs. */
  warning: Problem | null = null;
  readonly #parts: Parts;
  /** The latest code that could be loaded, whether or not the rows fit it. */
  #definition: Definition | null = null;
  #reloads: Promise<unknown> = Promise.resolve();
  #terminal: Interface | null = null;

  constructor(file: string, parts: Parts) {
    this.file = file;
    this.#parts = parts;
  }

  get fuzz(): FuzzReport {
    return this.#parts.fuzzer.report;
  }

  /** Returns the running member, after waiting for any reload in progress. */
  async running(): Promise<Running | null> {
    const { reloader } = this.#parts;
    await this.#reloads;
    await untilReloaded(reloader.running);
    return reloader.running;
  }

  /**
   * Loads the saved code. Throws UsageError if the member cannot start for a reason that editing
   * the code cannot fix.
   */
  async loadSaved(): Promise<void> {
    await this.#load();
    this.#parts.project.endLoad();
  }

  async #load(): Promise<void> {
    const { fuzzer, signal } = this.#parts;
    const began = performance.now();
    fuzzer.cancel();
    try {
      this.#definition = await this.#import();
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      fuzzer.cancel();
      const isNew = error.message !== this.problem?.detail;
      if (isNew && !signal.aborted) this.#report(loadProblem(error.message));
      return;
    }
    await this.#reload(began);
    await fuzzer.search();
  }

  /** Checks the invariants after the rows have changed, whichever port or timer changed them. */
  async watchRows(): Promise<void> {
    const { reloader, signal } = this.#parts;
    for (let pause = CHECK_INTERVAL; !signal.aborted;) {
      await sleep(pause, undefined, { ref: false });
      const check = this.#reloads.then(async () => {
        await untilReloaded(reloader.running);
        const began = performance.now();
        const found = signal.aborted ? undefined : reloader.checkChangedRows();
        pause = Math.max(CHECK_INTERVAL, PAUSE_FACTOR * (performance.now() - began));
        if (found !== undefined) this.#updateWarning(found);
      });
      this.#reloads = check.catch((error: Error) => this.#parts.logger.warn(error.message));
      await this.#reloads;
    }
  }

  /** Logs only a change in which invariants fail, and not each call that adds a bad row. */
  #updateWarning(found: Problem | null): void {
    const { logger } = this.#parts;
    const before = this.warning;
    if (found === null) {
      if (before !== null) logger.info('All invariants hold on the rows again.');
      this.warning = null;
    } else if (
      before?.title.startsWith(found.title) &&
      `${before.invariants}` === `${found.invariants}`
    ) {
      this.warning = { ...before, detail: found.detail };
    } else {
      // It offers no choice, since reading one from the terminal would suspend a background job.
      this.warning = { ...found, title: `${found.title}.`, choices: [] };
      logger.warn([this.warning.title, found.detail, found.remedy].join('\n'));
    }
  }

  choose(choice: Choice): Promise<void> {
    return this.#reload(performance.now(), choice);
  }

  async stop(): Promise<void> {
    this.#terminal?.close();
    await this.#reloads;
    await this.#parts.reloader.stop();
  }

  async #import(): Promise<Definition> {
    const { project, fuzzer, origins, reloadsAfterStop } = this.#parts;
    const { file } = this;
    const code = await project.buildDefinition();
    const bundle = readFileSync(code.module, 'utf8');
    await fuzzer.load(code);
    const { create, reload, form } = await recordReads(
      code.module,
      () => origins.around(TOP_LEVEL, () => importMachine(code)),
      (read, stamp) => project.watcher.add(read, stamp),
    );
    if (form === 'tables') {
      const traced = reloadsAfterStop ? () => origins.around(TOP_LEVEL, reload) : undefined;
      return { create: create as Definition['create'], reload: traced, bundle };
    }
    throw new UsageError(
      `${file} has no tables, and dev runs only a definition with a table() in its state. Run any other machine with: ${commandLine('cluster', 'up', '--machine', file)}`,
    );
  }

  #reload(began: number, choice?: Choice): Promise<void> {
    const { reloader, logger } = this.#parts;
    const definition = this.#definition;
    const reload = this.#reloads.then(async () => {
      const isOffered =
        choice === undefined || choice === 'reset' || this.problem?.choices.includes(choice);
      if (definition === null || !isOffered)
        throw new Error(`The choice ${choice} is not available at the moment.`);
      const problem = await reloader.load(definition, choice);
      if (problem === null || problem.isWarning)
        logger.info(`loaded ${this.file} in ${Math.round(performance.now() - began)} ms`);
      // A choice runs the last code that loaded, so the latest save's load error remains.
      const isUnloadable = choice !== undefined && this.problem?.choices.length === 0;
      if (!isUnloadable) this.problem = null;
      if (problem === null || reloader.running === null) this.warning = null;
      if (problem !== null) this.#report(problem);
    });
    this.#reloads = reload.catch(() => {});
    return reload;
  }

  #report(problem: Problem): void {
    const { reloader, logger } = this.#parts;
    const { detail, remedy, choices, isWarning } = problem;
    const effect = isWarning
      ? 'The saved code runs anyway'
      : reloader.running
        ? 'The last good code keeps running'
        : 'No code is running';
    const title = `${problem.title}. ${effect}.`;
    this[isWarning ? 'warning' : 'problem'] = { ...problem, title };
    logger[isWarning ? 'warn' : 'error'](
      [title, detail, remedy, ...choices.map((one) => CHOICES[one])].join('\n'),
    );
    if (choices.length > 0) this.#terminal ??= this.#readChoices();
  }

  /** Stdin is read only when a choice is offered, since reading it suspends a background job. */
  #readChoices(): Interface {
    const { logger } = this.#parts;
    const warn = (error: Error): void => logger.warn(error.message);
    return createInterface({ input: process.stdin })
      .on('error', warn)
      .on('line', (line) => {
        const offered = [this.problem, this.warning].flatMap((one) => one?.choices ?? []);
        const choice = offered.find((one) => one === line.trim());
        if (choice !== undefined) this.choose(choice).catch(warn);
      });
  }
}
