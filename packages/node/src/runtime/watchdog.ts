/**
 * Notices a call of the state machine that does not return. No timer or signal handler runs then,
 * so another thread interrupts the main one through the inspector, as a debugger would. V8 can
 * crash when it resumes interrupted code, so that happens only once, and only for a call that is
 * stuck.
 */
import { isMainThread, Worker } from 'node:worker_threads';
import { keepLoopsInterruptible } from './interruptible-loops.ts';

const HOOK = 'seedraft.watchdog';
const MAX_FRAMES = 20;
const MAX_CALL = 2 ** 30;
const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

/** The thread counts samples and reads no clock, so that a paused process does not look stuck. */
export const STUCK_AFTER_SECONDS = 3;

const THREAD = `
  const { Session } = require('node:inspector');
  const { workerData: running } = require('node:worker_threads');
  let [last, seconds] = [0, 0];
  setInterval(() => {
    const call = Atomics.load(running, 0);
    seconds = call !== 0 && call === last ? seconds + 1 : 0;
    last = call;
    if (seconds !== ${STUCK_AFTER_SECONDS}) return;
    const session = new Session();
    session.connectToMainThread();
    const expression = 'globalThis[Symbol.for("${HOOK}")](' + call + ')';
    session.post('Runtime.evaluate', { expression }, () => session.disconnect());
  }, 1000);`;

export interface Watched {
  /** Gets the stack of the interrupted code. */
  onStuck(stack: string): void;
  onResumed(): void;
}

/** The number of the running call, or 0. One thread watches all members of a process. */
let running: Int32Array | null = null;
let lastCall = 0;
let current: Watched | null = null;
let resume: (() => void) | null = null;

/** Does nothing where the inspector cannot reach the member: in a worker, and in the simulator. */
export function startWatchdog(): void {
  if (running !== null || !isMainThread || process.env.SEEDRAFT_SIMULATION !== undefined) return;
  keepLoopsInterruptible();
  running = new Int32Array(new SharedArrayBuffer(4));
  Object.defineProperty(globalThis, Symbol.for(HOOK), { value: interrupt, configurable: true });
  try {
    const thread = new Worker(THREAD, { eval: true, workerData: running, execArgv: [] });
    // A member works without it, as under Node's permission model.
    thread.on('error', () => {}).unref();
  } catch {}
}

export function beginCall(watched: Watched): void {
  if (running === null) return;
  resume?.();
  current = watched;
  lastCall = (lastCall % MAX_CALL) + 1;
  running[0] = lastCall;
}

export function endCall(): void {
  if (current === null) return;
  current = null;
  running![0] = 0;
  resume?.();
}

function interrupt(call: number): void {
  const watched = current;
  if (watched === null || call !== lastCall) return;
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
