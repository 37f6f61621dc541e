/** Ends a command that runs a machine in the main thread, if a handler never returns. */
import { closeSync, writeSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { current } from '#simulator';
import { sanitizeLine } from '#support/escape';
import { EXIT } from '#support/exit-codes';
import { installProbe } from './probe.ts';

export async function withWatchdog<T>(action: () => T): Promise<T> {
  // A handler that rests at a breakpoint is not endless.
  if (process.features.inspector && (await import('node:inspector')).url() !== undefined) {
    return action();
  }

  installProbe(current);
  const exit = (sentence: string): never => {
    writeSync(process.stderr.fd, `FAIL ${sanitizeLine(sentence)}\n`);
    // Node would add that it waits for a debugger.
    closeSync(process.stderr.fd);
    process.exit(EXIT.unfinished);
  };
  Object.assign(globalThis, { [Symbol.for('seedraft.exit')]: exit });
  // Without the watchdog, as on a Node without an inspector, the command still works.
  const watchdog = new Worker(new URL('./watchdog.js', import.meta.url)).on('error', () => {});
  try {
    return action();
  } finally {
    await watchdog.terminate();
  }
}
