/**
 * Runs programs in a thread of their own, and waits for the result, so that everything that runs
 * plans can run programs too: campaigns, replays and shrinking. The thread needs its event loop
 * between two events; whoever runs a plan has none to spare.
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
import type { Answer, Wanted, Work } from './work.ts';

export class RemotePrograms implements RecordingPrograms {
  readonly machines: readonly string[];
  readonly rules: readonly string[];
  readonly sometimes: readonly string[];
  readonly #bundle: Work['bundle'];
  #ask: ((wanted: Wanted) => Answer) | null = null;

  constructor(config: ProgramsConfig, bundle: Work['bundle']) {
    const { always = {}, eventually = {}, sometimes = {} } = config;
    this.machines = machinesOf(config).map(({ name }) => name);
    this.rules = Object.keys({ ...always, ...eventually });
    this.sometimes = Object.keys(sometimes);
    this.#bundle = bundle;
  }

  /** Observers hear of faults when the run is over, in their order. */
  play(plan: Plan, { record, stopAt, observers }: PlayOptions): RunResult {
    const options = { ...(record && { record }), ...(stopAt !== undefined && { stopAt }) };
    const answer = this.#answerTo({ plan, options, isRecorded: false });
    const view = { now: 0, plan, members: [] };
    const hearing = observers?.(view as unknown as WorldView) ?? [];
    for (const { at, fault } of answer.told) {
      view.now = at;
      for (const observer of hearing) observer.onFault?.(...fault);
    }
    return answer.result;
  }

  record(plan: Plan): Recorded {
    const options = { record: { choices: true, history: true } };
    const { result, recording } = this.#answerTo({ plan, options, isRecorded: true });
    return { result, recording: recording! };
  }

  #answerTo(wanted: Wanted): Exclude<Answer, { error: string }> {
    this.#ask ??= startThread(this.#bundle);
    const answer = this.#ask(wanted);
    if ('error' in answer) {
      // It may have ended.
      this.#ask = null;
      throw new Error(answer.error);
    }
    return answer;
  }
}

function startThread(bundle: Work['bundle']): (wanted: Wanted) => Answer {
  const [work, end] = [new MessageChannel(), new MessageChannel()];
  const signal = new Int32Array(new SharedArrayBuffer(4));
  const workerData = { bundle, signal, port: work.port2, ending: end.port2 };
  const thread = new Worker(new URL('./guard.js', import.meta.url), {
    workerData,
    transferList: [work.port2, end.port2],
  });
  for (const one of [thread, work.port1, end.port1]) one.unref();
  return (wanted) => {
    Atomics.store(signal, 0, 0);
    work.port1.postMessage(wanted);
    Atomics.wait(signal, 0, 0);
    const answer = receiveMessageOnPort(work.port1) ?? receiveMessageOnPort(end.port1);
    return answer!.message as Answer;
  };
}
