/**
 * Starts the thread in which programs run, and answers in its place if it ends: the thread that
 * asked waits, and cannot notice that.
 */
import { type MessagePort, Worker, workerData } from 'node:worker_threads';
import { notify, type Work } from './work.ts';

const { ending, ...given } = workerData as Work & Record<'port' | 'ending', MessagePort>;
const thread = new Worker(new URL('./thread.js', import.meta.url), {
  workerData: given,
  transferList: [given.port],
});
thread.on('error', (error: NodeJS.ErrnoException) => {
  const remedy =
    error.code === 'ERR_WORKER_OUT_OF_MEMORY'
      ? ' Give Node more: NODE_OPTIONS=--max-old-space-size=8192'
      : '';
  ending.postMessage({ error: `the programs cannot run on: ${error.message}.${remedy}` });
  notify(given.signal);
});
