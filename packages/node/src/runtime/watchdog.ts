/**
 * Notices a turn that does not end. No timer or signal handler runs then, so another thread
 * interrupts the main one through the inspector, as a debugger would.
 */
import { isMainThread, Worker } from 'node:worker_threads';

const HOOK = 'seedraft.watchdog';
const MAX_FRAMES = 20;
const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

/** Interrupts a long turn every second. */
const THREAD = `
  const { Session } = require('node:inspector');
  const { workerData: turns } = require('node:worker_threads');
  let last = 0;
  setInterval(() => {
    const turn = Atomics.load(turns, 0);
    const isLong = turn % 2 !== 0 && turn === last;
    last = turn;
    if (!isLong) return;
    const session = new Session();
    session.connectToMainThread();
    const expression = 'globalThis[Symbol.for("${HOOK}")]()';
    session.post('Runtime.evaluate', { expression }, () => session.disconnect());
  }, 1000);`;

export interface Watched {
  /** Called at each interrupt, until it returns true. */
  isStuck(): boolean;
  /** Gets the stack of the interrupted code. */
  onStuck(stack: string): void;
  onResumed(): void;
}

/** Odd during a turn. One thread watches all members of a process, since their turns alternate. */
let turns: Int32Array | null = null;
let current: Watched | null = null;
let resume: (() => void) | null = null;

/** Does nothing where the inspector cannot reach the member: in a worker, and in the simulator. */
export function startWatchdog(): void {
  if (turns !== null || !isMainThread || process.env.SEEDRAFT_SIMULATION !== undefined) return;
  turns = new Int32Array(new SharedArrayBuffer(4));
  Object.defineProperty(globalThis, Symbol.for(HOOK), { value: interrupt, configurable: true });
  try {
    const thread = new Worker(THREAD, { eval: true, workerData: turns, execArgv: [] });
    // A member works without it, as under Node's permission model.
    thread.on('error', () => {}).unref();
  } catch {}
}

export function beginTurn(watched: Watched): void {
  if (turns === null) return;
  current = watched;
  Atomics.add(turns, 0, 1);
}

export function endTurn(): void {
  if (current === null) return;
  current = null;
  Atomics.add(turns!, 0, 1);
  resume?.();
}

function interrupt(): void {
  const watched = current;
  if (watched === null || resume !== null || !watched.isStuck()) return;
  const { stackTraceLimit } = Error;
  // The user's line may lie below the frames of a library.
  Error.stackTraceLimit = MAX_FRAMES;
  // The first lines are the error's, this function's and the inspector's.
  const frames = String(new Error('stuck').stack).split('\n').slice(3).join('\n');
  Error.stackTraceLimit = stackTraceLimit;

  // Without listeners, the signals end the process. One may follow the alarm at once.
  const listeners = SIGNALS.map((signal) => [signal, process.rawListeners(signal)] as const);
  for (const signal of SIGNALS) process.removeAllListeners(signal);
  resume = () => {
    resume = null;
    for (const [signal, all] of listeners) {
      for (const listener of all) process.on(signal, listener as () => void);
    }
    watched.onResumed();
  };
  watched.onStuck(frames);
}
