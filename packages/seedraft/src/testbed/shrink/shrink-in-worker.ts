/**
 * Runs shrinking in a worker thread. Shrinking never yields, so in this thread it would block
 * timers and Ctrl-C.
 */
import { Worker } from 'node:worker_threads';
import type { ShrinkProgress } from 'seedraft/sim';
import { timerDelay } from 'seedraft/wire';
import type { ShrunkRun } from './shrink-run.ts';
import type { ShrinkMessage, ShrinkWork } from './work.ts';

export interface ShrinkInWorkerOptions extends Omit<ShrinkWork, 'stop'> {
  /** After this time, or when the signal is aborted, the smallest run so far is the result. */
  readonly milliseconds: number;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: ShrinkProgress) => void;
}

/** Shrinks a run in a worker. Rejects with the worker's error. */
export async function shrinkInWorker(options: ShrinkInWorkerOptions): Promise<ShrunkRun> {
  const { milliseconds, signal, onProgress, ...given } = options;
  const stop = new Int32Array(new SharedArrayBuffer(4));
  const requestStop = (): void => void Atomics.store(stop, 0, 1);
  const timer = setTimeout(requestStop, timerDelay(milliseconds));
  signal.addEventListener('abort', requestStop);
  if (signal.aborted) requestStop();

  try {
    const work: ShrinkWork = { ...given, stop };
    return await resultOf(
      new Worker(new URL('./worker.js', import.meta.url), { workerData: work }),
      onProgress,
    );
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', requestStop);
  }
}

function resultOf(
  worker: Worker,
  onProgress: ShrinkInWorkerOptions['onProgress'],
): Promise<ShrunkRun> {
  return new Promise((resolve, reject) => {
    worker.on('message', (message: ShrinkMessage) => {
      if ('shrunk' in message) resolve(message.shrunk);
      else onProgress(message.progress);
    });
    worker.once('error', reject);
    worker.once('exit', (code) => reject(new Error(`the shrinking thread exited (${code})`)));
  });
}
