/**
 * Finds real asynchronous work that a program starts, such as reading a real file or waiting for a
 * real timer. No seed can repeat it, as its duration depends on the machine.
 */
import { AsyncLocalStorage, AsyncResource, createHook, executionAsyncId } from 'node:async_hooks';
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
 * Names the run that has set the current code in motion. `running.scope` cannot tell that: it stays
 * set between two turns, while the event loop also serves the sockets and timers of other code.
 */
const currentRun = new AsyncLocalStorage<symbol>();

export interface RealWorkWatch {
  /** The async context in which the turns of the run must take place. */
  readonly context: AsyncResource;
  stop(): void;
}

/**
 * Calls `onFound` when a program starts real work, and `onImmediate` when something continues in a
 * later turn of the event loop.
 */
export function watchRealWork(
  onFound: (message: string) => void,
  onImmediate: () => void,
): RealWorkWatch {
  const run = Symbol('run');
  // Node opens these when its own modules first ask whether they are terminals.
  void [process.stdout, process.stderr];
  // Work that the simulator or a test runner starts within the run. It may continue in Node's code.
  const foreign = new Set<number>();
  const watch = {
    init: (id: number, type: string, _trigger: number, resource: object): void => {
      // Simulated timers and sockets have the types of the real ones.
      if (type === 'PROMISE' || resource instanceof AsyncResource) return;
      if (type === 'Immediate') onImmediate();
      if (!REAL.has(type) || isComputing()) return;
      const location = running.scope === null ? '' : callerLocation();
      const isForeign =
        running.scope === null ||
        (location === '' &&
          (currentRun.getStore() !== run ||
            foreign.has(executionAsyncId()) ||
            isCalledByForeignCode()));
      if (isForeign) foreign.add(id);
      else onFound(`starts real work that no seed can repeat: ${type}${location}`);
    },
    // Tracking promises is slower, and not needed.
    trackPromises: false,
  };
  const hook = createHook(watch).enable();
  return {
    context: currentRun.run(run, () => new AsyncResource('DRIVER')),
    stop: () => hook.disable(),
  };
}
