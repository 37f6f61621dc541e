/** The two kinds of thread in which a campaign's tasks run. */

import { type PlanOptions, run } from 'seedraft/sim';
import { RunningHandler } from '../endless/running-handler.ts';
import type { RemotePrograms } from '../programs/remote.ts';
import { UnitRunner } from './runner.ts';
import type { CampaignTask, ParsedWork, WorkerData } from './task.ts';
import type { MeasuredResult } from './unit.ts';

/** Replaces its thread if that dies or is aborted. */
export interface TaskThread {
  readonly id: number | undefined;
  /** The user's function that is running, or in which the thread has died. */
  readonly running?: RunningHandler;
  /** For programs: describes which hosts keep the run busy by exchanging messages. */
  readonly exchange?: string | null;
  /** Resolves once the thread has loaded its code. */
  load(): Promise<unknown>;
  /** Rejects if the thread dies, or the task is aborted. */
  run(task: CampaignTask, signal: AbortSignal): Promise<MeasuredResult | null>;
  close(): Promise<void>;
}

/** Runs worker.ts, in a pool of one. */
export async function simulatorThread(data: Omit<WorkerData, 'running'>): Promise<TaskThread> {
  const { Piscina } = await import('piscina');
  const filename = new URL('./worker.js', import.meta.url).href;
  const running = new RunningHandler();
  const workerData = { ...data, running: running.memory };
  const options = { filename, minThreads: 1, maxThreads: 1, workerData };
  const pool = new Piscina<CampaignTask | null, MeasuredResult | null>(options);
  return {
    get id() {
      return pool.threads[0]?.threadId;
    },
    running,
    load: () => pool.run(null),
    run: (task, signal) => pool.run(task, { signal }),
    close() {
      running.close();
      return pool.destroy();
    },
  };
}

/**
 * Programs have a thread of their own. A worker in between would load the whole simulator only to
 * wait for it, so the plans are made here.
 */
export function programsThread(
  work: ParsedWork,
  planned: PlanOptions,
  own: RemotePrograms,
): TaskThread {
  const runner = new UnitRunner(work, (plan, options) => run(plan, { ...options, own }), planned);
  const close = (): Promise<void> => own.close();
  let isClosed = false;
  return {
    id: undefined,
    get exchange() {
      return own.exchange;
    },
    load: () => own.load(),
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
