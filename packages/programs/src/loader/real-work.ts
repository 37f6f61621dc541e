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
  // Resources with smaller ids were created before the run.
  const firstId = new AsyncResource('WATCH').asyncId();
  /**
   * Whether Node creates the resource for something that arrives from outside the run: a connection
   * to a real server, or a port from a real thread. Such a port has no trigger, unless its thread
   * has already ended.
   */
  const hasArrived = (type: string, trigger: number): boolean => {
    if (trigger === 0) return type === 'MESSAGEPORT';
    const isFromOutside = trigger < firstId || foreign.has(trigger);
    return isFromOutside && (type === 'TCPWRAP' || type === 'MESSAGEPORT');
  };
  const watch = {
    init: (id: number, type: string, trigger: number, resource: object): void => {
      // Simulated timers and sockets have the types of the real ones.
      if (type === 'PROMISE' || resource instanceof AsyncResource) return;
      if (type === 'Immediate') onImmediate();
      if (!REAL.has(type) || isComputing()) return;
      const location = running.scope === null ? '' : callerLocation();
      const isForeign =
        running.scope === null ||
        (location === '' &&
          (hasArrived(type, trigger) ||
            foreign.has(executionAsyncId()) ||
            isCalledByForeignCode()));
      if (isForeign) foreign.add(id);
      else onFound(`starts real work that no seed can repeat: ${type}${location}`);
    },
    // Tracking promises is slower, and not needed.
    trackPromises: false,
  };
  const hook = createHook(watch).enable();
  return () => hook.disable();
}
