/**
 * Finds real asynchronous work that a program starts, such as reading a real file or waiting for a
 * real timer. No seed can repeat it, as its duration depends on the machine.
 */
import { AsyncResource, createHook, executionAsyncId } from 'node:async_hooks';
import { running } from '../kernel/context.ts';
import { isComputing } from './computing.ts';
import { callerLocation, isCalledByForeignCode } from './stack-traces.ts';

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

/**
 * Calls `onFound` when a program starts real work, and `onImmediate` when something continues in a
 * later turn of the event loop. Returns a function that stops watching.
 */
export function watchRealWork(
  onFound: (message: string) => void,
  onImmediate: () => void,
): () => void {
  // Node opens these when its own modules first ask whether they are terminals.
  void [process.stdout, process.stderr];
  // Work of the code around the run, which may continue in Node's code alone.
  const foreign = new Set<number>();
  // Used to recognise resources created before the run. A real server among them may accept a
  // connection during the run, which is not the program's doing.
  const firstId = new AsyncResource('WATCH').asyncId();
  const watch = {
    init: (id: number, type: string, trigger: number, resource: object): void => {
      // Simulated timers and sockets have the types of the real ones.
      if (type === 'PROMISE' || resource instanceof AsyncResource) return;
      if (type === 'Immediate') onImmediate();
      if (!REAL.has(type) || isComputing()) return;
      const location = running.scope === null ? '' : callerLocation();
      const isForeign =
        running.scope === null ||
        // Node creates a port like this when a real thread, which no program has, sends one.
        (type === 'MESSAGEPORT' && location === '' && trigger === 0) ||
        (type === 'TCPWRAP' &&
          location === '' &&
          (foreign.has(trigger) || (trigger > 0 && trigger < firstId))) ||
        (location === '' && (foreign.has(executionAsyncId()) || isCalledByForeignCode()));
      if (isForeign) foreign.add(id);
      else onFound(`starts real work that no seed can repeat: ${type}${location}`);
    },
    // Tracking promises is slower, and not needed.
    trackPromises: false,
  };
  const hook = createHook(watch).enable();
  return () => hook.disable();
}
