/** The two kinds of thread in which a campaign's tasks run. */

import type { Piscina } from 'piscina';
import { RunningHandler } from '../endless/running-handler.ts';
import type { Errand, Reply } from '../errands/errands.ts';
import type { RemotePrograms } from '../programs/remote.ts';
import type { UnitRunner } from './runner.ts';
import type { CampaignTask, ParsedWork, WorkerData } from './task.ts';
import type { MeasuredResult } from './unit.ts';

/** A handle to a worker thread. The thread is replaced if it dies or is aborted. */
export interface TaskThread {
  readonly id: number | undefined;
  /** The user's function that is running, or in which the thread has died. */
  readonly running?: RunningHandler;
  /**
   * If the thread simulates Node services: says which hosts keep sending messages to each other, to
   * explain why a run takes long.
   */
  readonly exchange?: string | null;
  /** If the thread simulates Node services: the handle for running a simulation in it. */
  readonly programs?: RemotePrograms;
  readonly isClosed: boolean;
  /**
   * Runs a job of ../errands/errands.ts in this thread. Resolves to null if that is not possible.
   */
  ask?(errand: Errand): Promise<Reply | null>;
  /** Resolves once the thread has loaded its code. */
  load(work: ParsedWork): Promise<unknown>;
  /** Rejects if the thread dies, or the task is aborted. */
  run(task: CampaignTask, signal: AbortSignal): Promise<MeasuredResult | null>;
  close(): Promise<void>;
}

/** Runs worker.ts in a pool with a single thread. */
export function simulatorThread(measures: boolean): TaskThread {
  const filename = new URL('./worker.js', import.meta.url).href;
  const running = new RunningHandler();
  const { isTTY } = process.stdout;
  const workerData: WorkerData = { measures, running: running.memory, isTTY };
  let pool: Piscina | undefined;
  const started = import('piscina').then(({ Piscina }) => {
    pool = new Piscina({ filename, minThreads: 1, maxThreads: 1, workerData });
    return pool;
  });
  let isClosed = false;
  return {
    get id() {
      return pool?.threads[0]?.threadId;
    },
    get isClosed() {
      return isClosed;
    },
    running,
    load: async (work) => (await started).run(work, { name: 'load' }),
    run: (task, signal) => pool!.run(task, { signal }),
    // While measuring coverage, refuse jobs other than runs. The code that such a job executes
    // would count as covered by the next run.
    ask: async (errand) => (measures ? null : (await started).run(errand, { name: 'answer' })),
    async close() {
      isClosed = true;
      running.close();
      await (await started).destroy();
    },
  };
}

/**
 * Simulated Node services (`programs`) already have their own thread, so the calling thread
 * prepares each run and sends it there directly. An extra worker thread would load the whole
 * simulator only to wait for the services.
 */
export function programsThread(own: RemotePrograms): TaskThread {
  let runner: UnitRunner;
  const close = (): Promise<void> => own.close();
  let isClosed = false;
  return {
    id: undefined,
    get exchange() {
      return own.exchange;
    },
    get isClosed() {
      return isClosed;
    },
    programs: own,
    async load(work) {
      const [{ runnerOf }] = await Promise.all([import('./runner.ts'), own.load()]);
      runner = runnerOf(work, own);
    },
    async run(task, signal) {
      signal.addEventListener('abort', () => void close());
      const steps = runner.stepsOf(task);
      let step = steps.next();
      while (!step.done) {
        const [settled] = await Promise.allSettled([own.playLater(step.value)]);
        signal.throwIfAborted();
        if (isClosed) return null;
        step =
          settled.status === 'fulfilled' ? steps.next(settled.value) : steps.throw(settled.reason);
      }
      return step.value;
    },
    close() {
      isClosed = true;
      return close();
    },
  };
}
