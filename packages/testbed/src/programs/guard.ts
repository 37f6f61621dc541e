/**
 * Starts the thread in which programs run, and replies with an error if it dies. The caller is
 * blocked in `Atomics.wait`, and could not notice that itself.
 */
import { type MessagePort, Worker, workerData } from 'node:worker_threads';
import { notify, type Work } from './work.ts';

const { errorPort, ...given } = workerData as Work & Record<'port' | 'errorPort', MessagePort>;
const thread = new Worker(new URL('./start.js', import.meta.url), {
  workerData: given,
  transferList: [given.port],
});

thread.on('error', (error: NodeJS.ErrnoException) => {
  const remedy =
    error.code === 'ERR_WORKER_OUT_OF_MEMORY'
      ? ' Give Node more: NODE_OPTIONS=--max-old-space-size=8192'
      : '';
  errorPort.postMessage({ error: `the programs cannot continue: ${error.message}.${remedy}` });
  notify(given.signal);
});
