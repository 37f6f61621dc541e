/** Ends a command that runs a machine in the main thread, if a handler never returns. */
import { closeSync, writeSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { current } from '../../../../sim/src/index.ts';
import { EXIT, sanitizeLine } from '../../../support/src/index.ts';
import { inOwnTask } from '../machine/checks/promises.ts';
import { describeEndless } from './endless-call.ts';
import { installProbe } from './probe.ts';
import { PublishedHandler, publishHandler } from './published-handler.ts';

export async function withWatchdog<T>(action: () => T): Promise<T> {
  // A handler that rests at a breakpoint is not endless.
  if (process.features.inspector && (await import('node:inspector')).url() !== undefined) {
    return await inOwnTask(action);
  }

  const { memory } = new PublishedHandler();
  publishHandler(current, memory);
  installProbe(({ position }) => {
    const sentence = describeEndless(current.handler ?? 'a handler', position);
    writeSync(process.stderr.fd, `FAIL ${sanitizeLine(sentence)}\n`);
    // Node would add that it waits for a debugger.
    closeSync(process.stderr.fd);
    process.exit(EXIT.unfinished);
  });
  // Without the watchdog, as on a Node without an inspector, the command still works.
  const watchdog = new Worker(new URL('./watchdog.js', import.meta.url), { workerData: memory });
  watchdog.on('error', () => {});
  try {
    return await inOwnTask(action);
  } finally {
    await watchdog.terminate();
  }
}
