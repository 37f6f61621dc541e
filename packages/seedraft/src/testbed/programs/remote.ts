/**
 * Runs programs in a separate thread and blocks until the result arrives. Programs need an event
 * loop between two events, while campaigns, replays and shrinking run plans synchronously.
 */
import { isMainThread, MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import type { ProgramsConfig } from 'seedraft/programs';
import type {
  Plan,
  PlayOptions,
  Recorded,
  RecordingPrograms,
  RunResult,
  WorldView,
} from 'seedraft/sim';
import { impossibleFaults, machinesOf } from '#programs';
import type { Attachments } from '../../support/bundle.ts';
import { UsageError } from '../../support/exit-codes.ts';
import type { Answer, Progress, Request, RunAnswer, RunRequest, Work } from './work.ts';

/** The real time after which a callback of a program counts as an endless loop. */
const STUCK_MS = 120_000;
/** Compiling and making templates count no steps, and are slow on a busy machine. */
const PREPARING_MS = 1_800_000;

type OnProgress = PlayOptions['onProgress'];
type Send = (request: Request, onProgress: OnProgress) => Answer;

export class RemotePrograms implements RecordingPrograms, Attachments {
  readonly machines: readonly string[];
  readonly spared: readonly string[];
  readonly without: readonly string[];
  readonly hasClient: boolean;
  readonly rules: readonly string[];
  readonly sometimes: readonly string[];
  readonly #bundle: Work['bundle'];
  /** The recorded replies of real servers, by `keyOf` a plan. */
  readonly #replies = new Map<string, Uint8Array>();
  #needsPreparing: boolean;
  #send: Send | null = null;

  constructor(config: ProgramsConfig, bundle: Work['bundle']) {
    const { always = {}, eventually = {}, sometimes = {} } = config;
    this.machines = machinesOf(config).map(({ name }) => name);
    this.spared = machinesOf(config).flatMap(({ name, isSpared }) => (isSpared ? [name] : []));
    this.without = impossibleFaults(machinesOf(config));
    this.hasClient = config.client !== undefined;
    this.#needsPreparing = machinesOf(config).some(({ server }) => server !== undefined);
    this.rules = Object.keys({ ...always, ...eventually });
    this.sometimes = Object.keys(sometimes);
    this.#bundle = bundle;
  }

  /** Runs a plan. Observers receive its faults in order, but only after the run has ended. */
  play(plan: Plan, { record, stopAt, observers, onProgress }: PlayOptions): RunResult {
    const options = { ...(record && { record }), ...(stopAt !== undefined && { stopAt }) };
    const answer = this.#run({ plan, options, isRecorded: false }, onProgress);

    const view = { now: 0, plan, members: [] };
    const listeners = observers?.(view as unknown as WorldView) ?? [];
    for (const { at, fault } of answer.faults) {
      view.now = at;
      for (const observer of listeners) observer.onFault?.(...fault);
    }
    return answer.result;
  }

  record(plan: Plan): Recorded {
    const options = { record: { choices: true, history: true } };
    const { result, recording } = this.#run({ plan, options, isRecorded: true });
    return { result, recording: recording! };
  }

  of(plan: Plan): Readonly<Record<string, Uint8Array>> {
    return this.#request({ attachmentsOf: plan });
  }

  changedSince(runFolder: string): string | null {
    return this.#request({ changedSince: runFolder });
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
    const answer = this.#request<RunAnswer>(
      { ...request, replies, wantsProgress: onProgress !== undefined },
      onProgress,
    );
    if (answer.result.unrepeatable !== undefined) warn(answer.result.unrepeatable);
    return answer;
  }

  #request<T>(request: Request, onProgress?: OnProgress): T {
    this.#send ??= startThread(this.#bundle);
    const answer = this.#send(request, onProgress);
    if ('error' in answer || answer.isLast) this.#send = null;
    if (!('error' in answer)) return answer.value as T;
    throw answer.isUsage === true ? new UsageError(answer.error) : new Error(answer.error);
  }
}

/** What a plan expects changes only the verdict of its run. */
const keyOf = (plan: Plan): string => JSON.stringify({ ...plan, expect: null });

/** The workers of a campaign would only repeat what its main thread says. */
function warn(message: string): void {
  if (isMainThread) process.stderr.write(`Warning: ${message}.\n`);
}

function startThread(bundle: Work['bundle']): Send {
  const [work, errors] = [new MessageChannel(), new MessageChannel()];
  const signal = new Int32Array(new SharedArrayBuffer(8));
  const workerData = { bundle, signal, port: work.port2, errorPort: errors.port2 };
  const thread = new Worker(new URL('./guard.js', import.meta.url), {
    workerData,
    transferList: [work.port2, errors.port2],
  });
  for (const handle of [thread, work.port1, errors.port1]) handle.unref();

  const receive = (limit: number): Answer | Progress => {
    for (let steps = signal[1]; ; steps = signal[1]) {
      Atomics.store(signal, 0, 0);
      const received = receiveMessageOnPort(work.port1) ?? receiveMessageOnPort(errors.port1);
      if (received !== undefined) return received.message as Answer | Progress;
      if (Atomics.wait(signal, 0, 0, limit) !== 'timed-out' || signal[1] !== steps) continue;
      const error = `a program has run for over ${limit / 1000} s without returning to the event loop. Look for an endless loop.`;
      return { error, isUsage: true };
    }
  };

  return (request, onProgress) => {
    work.port1.postMessage(request);
    const limit = 'prepare' in request ? PREPARING_MS : STUCK_MS;
    let answer = receive(limit);
    for (; 'progress' in answer; answer = receive(limit)) onProgress?.(answer.progress);
    if ('error' in answer || answer.isLast) void thread.terminate();
    return answer;
  };
}
