/** The thread in which programs run, as its caller sees it. It has one request at a time. */
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { ownCode } from '../../../support/src/index.ts';
import type { Answer, Progress, Request, Work } from './work.ts';

/** The real time after which a callback of a program counts as an endless loop. */
const STUCK_MS = 120_000;
/** Compiling and making templates count no steps, and are slow on a busy machine. */
const PREPARING_MS = 1_800_000;

export type OnProgress = (progress: Progress['progress']) => void;
type Woken = ReturnType<typeof Atomics.wait>;
/** Yields the longest time to wait for the signal. */
type Exchange = Generator<number, Answer, Woken>;

const { waitAsync } = Atomics as unknown as {
  waitAsync(
    this: void,
    array: Int32Array,
    index: number,
    value: number,
    ms: number,
  ): { readonly value: Woken | Promise<Woken> };
};

export class ProgramsThread {
  readonly #work = new MessageChannel();
  readonly #errors = new MessageChannel();
  readonly #signal = new Int32Array(new SharedArrayBuffer(12));
  readonly #guard: Worker;
  isClosed = false;

  constructor(bundle: Work['bundle']) {
    // The thread needs most of the same modules.
    ownCode?.scripts.save({ isEarly: true });
    const [port, errorPort] = [this.#work.port2, this.#errors.port2];
    this.#guard = new Worker(new URL('./guard.js', import.meta.url), {
      workerData: { bundle, signal: this.#signal, port, errorPort },
      transferList: [port, errorPort],
    });
    for (const handle of [this.#guard, this.#work.port1, this.#errors.port1]) handle.unref();
  }

  /** Blocks until the answer arrives. */
  ask(request: Request, onProgress?: OnProgress): Answer {
    const exchange = this.#exchange(request, onProgress);
    let step = exchange.next();
    while (!step.done) step = exchange.next(Atomics.wait(this.#signal, 0, 0, step.value));
    return step.value;
  }

  /** The wait does not keep the process alive. */
  async askLater(request: Request, onProgress?: OnProgress): Promise<Answer> {
    const exchange = this.#exchange(request, onProgress);
    let step = exchange.next();
    while (!step.done) {
      step = exchange.next(await waitAsync(this.#signal, 0, 0, step.value).value);
    }
    return step.value;
  }

  /** Abandons the request that is under way. */
  async close(): Promise<void> {
    this.isClosed = true;
    Atomics.notify(this.#signal, 0);
    await this.#guard.terminate();
  }

  *#exchange(request: Request, onProgress?: OnProgress): Exchange {
    this.#work.port1.postMessage(request);
    const limit = 'prepare' in request ? PREPARING_MS : STUCK_MS;
    let answer = yield* this.#receive(limit);
    for (; 'progress' in answer; answer = yield* this.#receive(limit))
      onProgress?.(answer.progress);
    if ('error' in answer || answer.isLast) void this.close();
    return answer;
  }

  *#receive(limit: number): Generator<number, Answer | Progress, Woken> {
    const signal = this.#signal;
    for (let steps = signal[1]; !this.isClosed; steps = signal[1]) {
      Atomics.store(signal, 0, 0);
      const received =
        receiveMessageOnPort(this.#work.port1) ?? receiveMessageOnPort(this.#errors.port1);
      if (received !== undefined) return received.message as Answer | Progress;
      if ((yield limit) !== 'timed-out' || signal[1] !== steps) continue;
      const error = `has run for over ${limit / 1000} s without returning to the event loop. Look for an endless loop`;
      return { error, host: signal[2]! };
    }
    return { error: 'the run was abandoned' };
  }
}
