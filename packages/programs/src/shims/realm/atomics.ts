/**
 * `Atomics`, whose waiting takes virtual time. All threads share one stack, so none can be
 * suspended within a callback: a thread that waits either runs the others' timers itself, which
 * holds up the machine, or it goes on at once with its clock ahead (see `Lead`).
 */
import { notSimulated } from '../../loader/refusal.ts';
import { callerLocation } from '../../loader/stack-traces.ts';
import { isShared } from '../message-port.ts';
import { runningThread, type ThreadHost } from '../thread-host.ts';

type Cells = Int32Array;

interface Waiter {
  readonly cells: Cells;
  readonly index: number;
  wake(): void;
}

/** What the threads of one process have in common. */
interface Waiting {
  readonly waiters: Set<Waiter>;
  /** The threads that are within `Atomics.wait`. */
  readonly blocked: Set<ThreadHost>;
}

const MAX_BLOCKED_TURNS = 10_000;
const REMEDY = 'Wait with Atomics.waitAsync or for a message instead.';
const WRITES = ['add', 'and', 'compareExchange', 'exchange', 'or', 'store', 'sub', 'xor'] as const;
/** Where thread-stream keeps how far its main thread has written. */
const THREAD_STREAM_WRITTEN = 4;

const realAtomics = Atomics;
/** By the state of the process. */
const processes = new WeakMap<object, Waiting>();

function waitingHere(): Waiting {
  const { state } = runningThread()!;
  if (!processes.has(state)) processes.set(state, { waiters: new Set(), blocked: new Set() });
  return processes.get(state)!;
}

/** A copy of a SharedArrayBuffer is another object for the same memory. */
function isSameCell(one: Waiter, cells: Cells, index: number): boolean {
  const flip = (): unknown =>
    realAtomics.xor(cells, index, (cells instanceof Int32Array ? 1 : 1n) as number);
  const before = one.cells[one.index];
  flip();
  const isSame = one.cells[one.index] !== before;
  flip();
  return isSame;
}

function wait(cells: Cells, index: number, value: number, timeout = Infinity): string {
  // Node's own checks the arguments.
  if (realAtomics.wait(cells, index, value, 0) === 'not-equal') return 'not-equal';
  const host = runningThread()!;
  const ms = Number.isNaN(Number(timeout)) ? Infinity : Math.max(0, Number(timeout));
  if (ms === 0) return 'timed-out';
  const location = callerLocation();
  if (location.includes('node_modules/thread-stream/')) return waitForLogs(host, cells, index, ms);

  const canBeWoken = isShared(cells.buffer);
  const isMainBlocked = [...waitingHere().blocked].some(({ worker }) => worker === null);
  const holdsUpMain = host.worker !== null && !isMainBlocked;
  if (holdsUpMain && ms < Infinity && (!canBeWoken || host.hasSockets)) {
    if (canBeWoken && host.lead.micros === 0 && block(host, cells, index, 0)) return 'ok';
    return goAhead(host, cells, index, ms, location);
  }

  const began = host.micros();
  const isWoken = block(host, cells, index, ms);
  if (!isWoken && ms === Infinity) host.giveUp(notSimulated('blocks in Atomics.wait', REMEDY));
  // Meanwhile the other threads got no I/O, and their promises did not settle.
  if (host.micros() > began && (holdsUpMain || (canBeWoken && !isWoken))) {
    host.depart(`holds up its other threads in Atomics.wait${location}`, REMEDY);
  }
  return isWoken ? 'ok' : 'timed-out';
}

/** Runs the timers of the other threads for up to `ms`. Returns whether one of them notified. */
function block(host: ThreadHost, cells: Cells, index: number, ms: number): boolean {
  const { waiters, blocked } = waitingHere();
  let isWoken = false;
  const wake = (): void => {
    isWoken = true;
  };
  const waiter = { cells, index, wake };
  waiters.add(waiter);
  blocked.add(host);

  let left = ms;
  try {
    for (let turns = 0; !isWoken && turns < MAX_BLOCKED_TURNS; turns += 1) {
      if (host.runOtherThread(blocked)) continue;
      if (left <= 0) break;
      host.spend(Math.min(left, 1) * 1000);
      left -= 1;
    }
  } finally {
    waiters.delete(waiter);
    blocked.delete(host);
  }
  if (!isWoken && left > 0 && left < Infinity) host.spend(left * 1000);
  return isWoken;
}

/** Assumes that the wait times out, and reports it if a notification proves that wrong. */
function goAhead(host: ThreadHost, cells: Cells, index: number, ms: number, at: string): string {
  if (!host.lead.add(ms * 1000)) host.giveUp(notSimulated('loops over Atomics.wait', REMEDY));
  if (!isShared(cells.buffer)) return 'timed-out';
  const { waiters } = waitingHere();
  const wake = (): void => {
    if (host.isAlive && runningThread() !== host) {
      host.depart(`wakes a thread that is in Atomics.wait${at}`, REMEDY);
    }
  };
  const waiter = { cells, index, wake };
  waiters.add(waiter);
  host.lead.defer(() => waiters.delete(waiter));
  return 'timed-out';
}

/**
 * thread-stream, which runs pino's transports, blocks until its worker has read all or closed its
 * file. That may need I/O, so the worker is then taken to have caught up.
 */
function waitForLogs(host: ThreadHost, cells: Cells, index: number, ms: number): string {
  const written = cells[THREAD_STREAM_WRITTEN]!;
  if (!block(host, cells, index, written < 0 ? 0 : ms)) cells[index] = written;
  return 'ok';
}

function waitAsync(cells: Cells, index: number, value: number, timeout = Infinity): object {
  if (realAtomics.load(cells, index) !== value) return { async: false, value: 'not-equal' };
  if (timeout <= 0) return { async: false, value: 'timed-out' };
  const { timers } = runningThread()!;
  const { waiters, blocked } = waitingHere();
  const reactions: ((result: string) => unknown)[] = [];
  const promise = new Promise<string>((resolve) => {
    const end = (result: string) => (): void => {
      waiters.delete(waiter);
      timer?.close();
      resolve(result);
      // No promise settles while a thread blocks, and that thread may wait for this one.
      if (blocked.size > 0) for (const react of reactions) react(result);
    };
    const timer = Number.isFinite(timeout) ? timers.set(end('timed-out'), timeout).unref() : null;
    const waiter = { cells, index, wake: () => void timers.setImmediate(end('ok')) };
    waiters.add(waiter);
  });

  const then: typeof promise.then = (onResult, onError) => {
    let outcome: { readonly value: unknown } | null = null;
    const react = (result: string): never => {
      outcome ??= { value: onResult ? onResult(result) : result };
      return outcome.value as never;
    };
    reactions.push(react);
    return Promise.prototype.then.call(promise, react, onError) as never;
  };
  return { async: true, value: Object.defineProperty(promise, 'then', { value: then }) };
}

/** Other threads see a write at once, also if the writer's clock is ahead. */
function checkLead(cells: Cells): void {
  const host = runningThread();
  if (host !== null && host.lead.micros > 0 && isShared(cells?.buffer)) {
    host.depart(`writes shared memory after Atomics.wait${callerLocation()}`, REMEDY);
  }
}

function notify(cells: Cells, index: number, count = Infinity): number {
  checkLead(cells);
  const { waiters } = waitingHere();
  const woken = [...waiters].filter((one) => isSameCell(one, cells, index)).slice(0, count);
  for (const waiter of woken) {
    waiters.delete(waiter);
    waiter.wake();
  }
  return woken.length;
}

const writes = WRITES.map((name) => {
  const write = (cells: Cells, ...args: unknown[]): unknown => {
    checkLead(cells);
    return Reflect.apply(realAtomics[name], realAtomics, [cells, ...args]);
  };
  return [name, write] as const;
});

export const atomics: object = Object.assign(
  Object.create(realAtomics),
  Object.fromEntries(writes),
  { wait, waitAsync, notify },
);
