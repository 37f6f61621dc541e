/**
 * Finds real asynchronous work that a program starts, such as reading a real file or waiting for a
 * real timer. No seed can repeat it, as its duration depends on the machine.
 */
import { createHook } from 'node:async_hooks';
import { callerLocation } from './source-lines.ts';

/** The types of Node's asynchronous resources that wait for the real world. */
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

/** Runs `run` unwatched, for real work that Node starts and the simulator cancels at once. */
export function unwatched(run: () => void): void {
  isWatching = false;
  run();
  isWatching = true;
}

/**
 * Calls `onFound` when a program starts real work, and `onImmediate` when something continues in a
 * later turn of the event loop. Returns a function that stops watching.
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
      const location = isWatching && REAL.has(type) ? callerLocation() : '';
      if (location === '') return;
      onFound(
        new Error(`the program starts real work that no seed can repeat: ${type}${location}`),
      );
    },
    // An option of Node 24. Older versions always track promises, which is slower and not needed.
    trackPromises: false,
  };
  const hook = createHook(watch).enable();
  return () => hook.disable();
}
