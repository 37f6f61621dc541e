/**
 * Runs shrinking in a separate thread. It never pauses, and would block signals and timers in this
 * one.
 */
import { Worker } from 'node:worker_threads';
import type { ShrinkProgress } from 'seedraft/sim';
import { timerDelay } from 'seedraft/wire';
import type { ShrunkRun } from './shrink-run.ts';
import type { ShrinkSaid, ShrinkWork } from './work.ts';

export interface ShrinkAside extends Omit<ShrinkWork, 'stop'> {
  /** After this time, or when the signal is aborted, the smallest run so far is the result. */
  readonly milliseconds: number;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: ShrinkProgress) => void;
}

/** Rejects with the error of the thread. */
export async function shrinkAside(options: ShrinkAside): Promise<ShrunkRun> {
  const { milliseconds, signal, onProgress, ...given } = options;
  const stop = new Int32Array(new SharedArrayBuffer(4));
  const enough = (): void => void Atomics.store(stop, 0, 1);
  const clock = setTimeout(enough, timerDelay(milliseconds));
  signal.addEventListener('abort', enough);
  if (signal.aborted) enough();
  try {
    const work: ShrinkWork = { ...given, stop };
    return await resultOf(
      new Worker(new URL('./worker.js', import.meta.url), { workerData: work }),
      onProgress,
    );
  } finally {
    clearTimeout(clock);
    signal.removeEventListener('abort', enough);
  }
}

function resultOf(worker: Worker, onProgress: ShrinkAside['onProgress']): Promise<ShrunkRun> {
  return new Promise((resolve, reject) => {
    worker.on('message', (said: ShrinkSaid) => {
      if ('shrunk' in said) resolve(said.shrunk);
      else onProgress(said.progress);
    });
    worker.once('error', reject);
    worker.once('exit', (code) => reject(new Error(`the thread that shrinks ended (${code})`)));
  });
}
