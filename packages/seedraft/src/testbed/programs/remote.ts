/**
 * Runs programs in a separate thread and blocks until the result arrives. Programs need an event
 * loop between two events, while campaigns, replays and shrinking run plans synchronously.
 */
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import type { ProgramsConfig } from 'seedraft/programs';
import type {
  Plan,
  PlayOptions,
  Recorded,
  RecordingPrograms,
  RunResult,
  WorldView,
} from 'seedraft/sim';
import { machinesOf } from '#programs';
import type { Answer, RunRequest, Work } from './work.ts';

export class RemotePrograms implements RecordingPrograms {
  readonly machines: readonly string[];
  readonly rules: readonly string[];
  readonly sometimes: readonly string[];
  readonly #bundle: Work['bundle'];
  #send: ((request: RunRequest) => Answer) | null = null;

  constructor(config: ProgramsConfig, bundle: Work['bundle']) {
    const { always = {}, eventually = {}, sometimes = {} } = config;
    this.machines = machinesOf(config).map(({ name }) => name);
    this.rules = Object.keys({ ...always, ...eventually });
    this.sometimes = Object.keys(sometimes);
    this.#bundle = bundle;
  }

  /** Runs a plan. Observers receive its faults in order, but only after the run has ended. */
  play(plan: Plan, { record, stopAt, observers }: PlayOptions): RunResult {
    const options = { ...(record && { record }), ...(stopAt !== undefined && { stopAt }) };
    const answer = this.#request({ plan, options, isRecorded: false });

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
    const { result, recording } = this.#request({ plan, options, isRecorded: true });
    return { result, recording: recording! };
  }

  #request(request: RunRequest): Exclude<Answer, { error: string }> {
    this.#send ??= startThread(this.#bundle);
    const answer = this.#send(request);
    if ('error' in answer) {
      // The thread may have died, so the next request starts a new one.
      this.#send = null;
      throw new Error(answer.error);
    }
    return answer;
  }
}

function startThread(bundle: Work['bundle']): (request: RunRequest) => Answer {
  const [work, errors] = [new MessageChannel(), new MessageChannel()];
  const signal = new Int32Array(new SharedArrayBuffer(4));
  const workerData = { bundle, signal, port: work.port2, errorPort: errors.port2 };
  const thread = new Worker(new URL('./guard.js', import.meta.url), {
    workerData,
    transferList: [work.port2, errors.port2],
  });
  for (const handle of [thread, work.port1, errors.port1]) handle.unref();

  return (request) => {
    Atomics.store(signal, 0, 0);
    work.port1.postMessage(request);
    Atomics.wait(signal, 0, 0);
    const answer = receiveMessageOnPort(work.port1) ?? receiveMessageOnPort(errors.port1);
    return answer!.message as Answer;
  };
}
