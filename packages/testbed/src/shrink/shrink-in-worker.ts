/**
 * Searches for the smallest run in a worker thread. A candidate never yields, and the user's code
 * may loop or allocate without end in it. So the worker reports each improvement at once, and is
 * terminated wherever it is when the search has to end.
 */
import { Worker } from 'node:worker_threads';
import {
  failureOf,
  type RunResult,
  type ShrinkProgress,
  startOf,
} from '../../../../sim/src/index.ts';
import { timerDelay } from '../../../basics/src/index.ts';
import type { Smallest } from './shrink-run.ts';
import type { ShrinkMessage, ShrinkWork } from './work.ts';

export interface ShrinkInWorkerOptions extends Omit<ShrinkWork, 'failure' | 'shrunk'> {
  /** The result of the plan, which broke a rule. */
  readonly raw: RunResult;
  /** After this time, or when the signal is aborted, the smallest run so far is the result. */
  readonly milliseconds: number;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: ShrinkProgress) => void;
}

/** A candidate that needs a larger heap ends the search. */
const MAX_HEAP_MEGABYTES = 768;

/**
 * Shrinks the plan, and then samples the seeds of its test, each within the time limit. Rejects
 * with the worker's error, unless it ran out of memory.
 */
export async function shrinkInWorker(options: ShrinkInWorkerOptions): Promise<Smallest> {
  const { raw, plan, runs, config, wanted, signal } = options;
  const work: ShrinkWork = { plan, runs, config, wanted, failure: failureOf(raw)! };
  const first = { plan: startOf(plan), planEvents: raw.events, runs: 1, finished: false };
  const { best: shrunk, hasSampled } = await improved(first, work, options);
  if (hasSampled || signal.aborted || shrunk.plan.calls !== undefined) return shrunk;
  // Use a new worker. The first was terminated during a run, or user code left state in it.
  return (await improved(shrunk, { ...work, shrunk }, options)).best;
}

function improved(
  first: Smallest,
  workerData: ShrinkWork,
  { milliseconds, signal, onProgress }: ShrinkInWorkerOptions,
): Promise<{ readonly best: Smallest; readonly hasSampled: boolean }> {
  const worker = new Worker(new URL('./worker.js', import.meta.url), {
    workerData,
    resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MEGABYTES },
  });

  let isOver = false;
  const stop = (): void => {
    isOver = true;
    void worker.terminate();
  };
  const timer = setTimeout(stop, timerDelay(milliseconds));
  signal.addEventListener('abort', stop);
  if (signal.aborted) stop();

  let best = first;
  let hasSampled = false;
  worker.on('message', ({ progress, smallest, beginsSampling, isLast }: ShrinkMessage) => {
    best = { ...best, ...smallest };
    if (progress !== undefined) onProgress(progress);
    if (isLast) stop();
    if (!beginsSampling || isOver) return;
    hasSampled = true;
    timer.refresh();
  });
  return new Promise((resolve, reject) => {
    worker.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ERR_WORKER_OUT_OF_MEMORY') isOver = true;
      else reject(error);
    });
    worker.once('exit', (code) => {
      clearTimeout(timer);
      signal.removeEventListener('abort', stop);
      if (isOver) resolve({ best, hasSampled });
      else reject(new Error(`the shrinking thread exited (${code})`));
    });
  });
}
