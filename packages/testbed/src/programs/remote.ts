/**
 * Runs programs in a separate thread and blocks until the result arrives. Programs need an event
 * loop between two events, while campaigns, replays and shrinking run plans synchronously.
 */
import { appendFileSync } from 'node:fs';
import path from 'node:path';
import { isMainThread } from 'node:worker_threads';
import type {
  Plan,
  PlayOptions,
  Recorded,
  RecordingPrograms,
  RunResult,
  WorldView,
} from '../../../../sim/src/index.ts';
import type { ProgramsConfig } from '../../../programs/src/index.ts';
import { lacksOf, machinesOf } from '../../../programs/src/index.ts';
import type { Attached, Attachments } from '../../../support/src/index.ts';
import { EndlessProgram, UsageError } from '../../../support/src/index.ts';
import { type OnProgress, ProgramsThread } from './programs-thread.ts';
import { changedSince, type Location } from './project.ts';
import { withSplitAdvice } from './split-writes.ts';
import type { Answer, Request, RunAnswer, RunRequest, Work } from './work.ts';

export class RemotePrograms implements RecordingPrograms, Attachments {
  readonly machines: readonly string[];
  readonly spared: readonly string[];
  readonly lacks: RecordingPrograms['lacks'];
  readonly rare: RecordingPrograms['rare'];
  readonly rules: readonly string[];
  readonly sometimes: readonly string[];
  /** It is set in the thread that has bundled the config. */
  location: Location | null = null;
  /** For the warning about a slow run: which hosts keep exchanging messages, or null if unknown. */
  exchange: string | null = null;
  /** The hashes of the files that a campaign's runs have read, by path. Copies share them. */
  filesRead = new Map<string, string>();
  readonly #config: ProgramsConfig;
  readonly #bundle: Work['bundle'];
  /** The recorded replies of real servers, by `keyOf` a plan. */
  readonly #replies = new Map<string, Uint8Array>();
  #needsPreparing: boolean;
  #started: ProgramsThread | null = null;

  constructor(config: ProgramsConfig, bundle: Work['bundle']) {
    const { always = {}, eventually = {}, sometimes = {} } = config;
    this.machines = machinesOf(config).map(({ name }) => name);
    this.spared = machinesOf(config).flatMap(({ name, isSpared }) => (isSpared ? [name] : []));
    this.lacks = lacksOf(config);
    this.rare = config.rare;
    this.#needsPreparing = machinesOf(config).some(({ server }) => server !== undefined);
    this.rules = Object.keys({ ...always, ...eventually });
    this.sometimes = Object.keys(sometimes);
    this.#config = config;
    this.#bundle = bundle;
  }

  /**
   * Returns a copy with its own worker thread, started on first use, so that both can run at once.
   */
  withOwnThread(): RemotePrograms {
    const copy = new RemotePrograms(this.#config, this.#bundle);
    copy.filesRead = this.filesRead;
    return copy;
  }

  /** Runs a plan. Observers receive its faults in order, but only after the run has ended. */
  play(
    plan: Plan,
    { record, stopAt, observers, onProgress, debugging, sought }: PlayOptions,
  ): RunResult {
    const options = { sought, ...(record && { record }), ...(stopAt !== undefined && { stopAt }) };
    const wantsProgress = onProgress !== undefined;
    const trace: string[] = [];
    const answer = this.#run({ plan, options, isRecorded: false, wantsProgress }, (progress) => {
      if ('races' in progress) onProgress?.(progress.races);
      else if ('exchange' in progress) debugging?.onExchange?.(progress.exchange);
      else {
        trace.push(...progress.trace);
        debugging?.onTrace?.(progress.trace);
      }
    });

    const view = { now: 0, plan, members: [] };
    const listeners = observers?.(view as unknown as WorldView) ?? [];
    for (const { at, fault } of answer.faults) {
      view.now = at;
      for (const observer of listeners) observer.onFault?.(...fault);
    }
    return record?.trace ? { ...answer.result, trace } : answer.result;
  }

  /** Starts the thread and its servers, without blocking. What fails here fails again in a run. */
  async load(): Promise<void> {
    await this.#thread().askLater({ prepare: true });
  }

  /** Runs a plan of a campaign, without blocking. The campaign reports what there is to warn of. */
  async playLater(plan: Plan): Promise<RunResult> {
    this.exchange = null;
    const answer = await this.#thread().askLater(
      { plan, options: {}, isRecorded: false, isOfCampaign: true },
      (progress) => {
        if ('exchange' in progress) this.exchange = progress.exchange;
      },
    );
    const { result, filesRead = [] } = this.#unwrap<RunAnswer>(answer);
    for (const [file, hash] of filesRead) this.filesRead.set(file, hash);
    return result;
  }

  /** Ends the thread. The next request starts one that has run nothing. */
  async close(): Promise<void> {
    await this.#started?.close();
  }

  record(plan: Plan, { sought }: PlayOptions = {}): Recorded {
    const options = { sought, record: { choices: true, history: true } };
    const { result, recording } = this.#run({ plan, options, isRecorded: true });
    const recorded = { result, recording: recording! };
    // `withSplitAdvice` repeats the run with other network settings. Skip it if the run replays
    // recorded replies of real servers, since those replies fit only the original run.
    if (this.#replies.has(keyOf(plan))) return recorded;
    return withSplitAdvice(recorded, plan, (other) => this.play(other, { sought }));
  }

  of(plan: Plan): Attached {
    return this.#request({ attachmentsOf: plan });
  }

  useSavedFiles(runFolder: string): string | null {
    const changed = changedSince(this.location!, runFolder);
    if (changed !== null) return changed;
    // Every thread that starts later reads the module, including that of a shrinking worker.
    const folder = JSON.stringify(path.resolve(runFolder));
    appendFileSync(this.#bundle.module, `seedraftLocation.runFolder = ${folder};\n`);
    void this.close();
    return null;
  }

  useReplies(plan: Plan, replies: Uint8Array): void {
    this.#replies.set(keyOf(plan), replies);
  }

  prepareServers(): void {
    if (!this.#needsPreparing) return;
    for (const warning of this.#request<readonly string[]>({ prepare: true })) warn(warning);
    this.#needsPreparing = false;
  }

  #run(request: RunRequest, onProgress?: OnProgress): RunAnswer {
    const replies = this.#replies.size === 0 ? undefined : this.#replies.get(keyOf(request.plan));
    if (replies === undefined) this.prepareServers();
    const answer = this.#request<RunAnswer>({ ...request, replies }, onProgress);
    if (answer.result.unrepeatable !== undefined) warn(answer.result.unrepeatable);
    return answer;
  }

  #request<T>(request: Request, onProgress?: OnProgress): T {
    return this.#unwrap(this.#thread().ask(request, onProgress));
  }

  #thread(): ProgramsThread {
    if (this.#started?.isClosed !== false) this.#started = new ProgramsThread(this.#bundle);
    return this.#started;
  }

  #unwrap<T>(answer: Answer): T {
    if (!('error' in answer)) return answer.value as T;
    if ('host' in answer) {
      const name = this.machines[answer.host - 1];
      const other = answer.host > 0 ? 'a client' : 'a program';
      throw new EndlessProgram(`${name ? `the program on ${name}` : other} ${answer.error}`);
    }
    throw answer.isUsage === true ? new UsageError(answer.error) : new Error(answer.error);
  }
}

/** What a plan expects changes only the verdict of its run. */
const keyOf = (plan: Plan): string => JSON.stringify({ ...plan, expect: null });

/** The workers of a campaign would only repeat what its main thread says. */
function warn(message: string): void {
  if (isMainThread) process.stderr.write(`Warning: ${message}.\n`);
}
