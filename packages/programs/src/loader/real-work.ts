/**
 * Finds real asynchronous work that a program starts, such as reading a real file or waiting for a
 * real timer. No seed can repeat it, as its duration depends on the machine.
 */
import { createHook } from 'node:async_hooks';
import { placeOfCaller } from './source-lines.ts';

/** Node's names for what waits outside of the process's own code. */
const REAL: ReadonlySet<string> = new Set([
  'Timeout',
  'FSREQCALLBACK',
  'FSREQPROMISE',
  'FILEHANDLE',
  'FSEVENTWRAP',
  'STATWATCHER',
  'GETADDRINFOREQWRAP',
  'GETNAMEINFOREQWRAP',
  'QUERYWRAP',
  'TCPWRAP',
  'TCPSERVERWRAP',
  'TCPCONNECTWRAP',
  'PIPEWRAP',
  'PIPECONNECTWRAP',
  'UDPWRAP',
  'UDPSENDWRAP',
  'TTYWRAP',
  'PROCESSWRAP',
  'SIGNALWRAP',
  'WORKER',
  'MESSAGEPORT',
]);

let isWatching = true;

/** For what Node begins by itself, and the simulator ends at once. */
export function unwatched(run: () => void): void {
  isWatching = false;
  run();
  isWatching = true;
}

/**
 * Returns a function that ends the watch. `onImmediate`: something continues in a later turn of the
 * event loop.
 */
export function watchRealWork(
  onFound: (error: Error) => void,
  onImmediate: () => void,
): () => void {
  // Node opens these when its own modules first ask whether they are terminals.
  void [process.stdout, process.stderr];
  const watch = {
    init: (_id: number, type: string): void => {
      if (type === 'Immediate') onImmediate();
      const place = isWatching && REAL.has(type) ? placeOfCaller() : '';
      if (place === '') return;
      onFound(new Error(`the program starts real work that no seed can repeat: ${type}${place}`));
    },
    // Node 24 knows this. Older versions track promises, which takes time, and nobody asks about
    // them.
    trackPromises: false,
  };
  const hook = createHook(watch).enable();
  return () => hook.disable();
}
