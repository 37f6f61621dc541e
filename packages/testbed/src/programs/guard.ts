/**
 * Starts the thread in which programs run, and replies with an error if it dies. The caller is
 * blocked in `Atomics.wait`, and could not notice that itself.
 */
import { type MessagePort, Worker, workerData } from 'node:worker_threads';
import { type Answer, notify, type Work } from './work.ts';

const MORE = 'To give Node more: NODE_OPTIONS=--max-old-space-size=8192';

const { errorPort, ...given } = workerData as Work & Record<'port' | 'errorPort', MessagePort>;
const thread = new Worker(new URL('./start.js', import.meta.url), {
  workerData: given,
  transferList: [given.port],
});

thread.on('error', (error: NodeJS.ErrnoException) => {
  const isFull = error.code === 'ERR_WORKER_OUT_OF_MEMORY';
  const host = given.signal[2]!;
  const answer: Answer =
    isFull && host > 0
      ? { host, error: `has exhausted the memory. Look for an endless loop or a leak. ${MORE}` }
      : { error: `the programs cannot continue: ${error.message}.${isFull ? ` ${MORE}` : ''}` };
  errorPort.postMessage(answer);
  notify(given.signal);
});
