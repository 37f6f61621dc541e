/** `Atomics`, whose waiting takes virtual time. */
import { notSimulated } from '../../loader/refusal.ts';
import { runningThread } from '../thread-host.ts';

type Cells = Int32Array;

interface Waiter {
  readonly cells: Cells;
  readonly index: number;
  wake(): void;
}

const MAX_BLOCKED_TURNS = 10_000;

const realAtomics = Atomics;
/** By the state of the process. */
const waiters = new WeakMap<object, Set<Waiter>>();

function waitersHere(): Set<Waiter> {
  const { state } = runningThread()!;
  if (!waiters.has(state)) waiters.set(state, new Set());
  return waiters.get(state)!;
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

/** Threads take turns, so a thread that blocks runs the callbacks of the others itself. */
function wait(cells: Cells, index: number, value: number, timeout = Infinity): string {
  if (realAtomics.load(cells, index) !== value) return 'not-equal';
  const host = runningThread()!;
  let isWoken = false;
  const wake = (): void => {
    isWoken = true;
  };
  const waiter = { cells, index, wake };
  waitersHere().add(waiter);

  let left = Number.isNaN(timeout) ? Infinity : timeout;
  for (let turns = 0; !isWoken && left > 0 && turns < MAX_BLOCKED_TURNS; turns += 1) {
    if (host.runOtherThread()) continue;
    host.spend(Math.min(left, 1) * 1000);
    left -= 1;
  }
  waitersHere().delete(waiter);
  if (isWoken) return 'ok';
  if (left === Infinity) throw notSimulated('blocks in Atomics.wait without a timeout');
  host.spend(Math.max(0, left) * 1000);
  return 'timed-out';
}

function waitAsync(cells: Cells, index: number, value: number, timeout = Infinity): object {
  if (realAtomics.load(cells, index) !== value) return { async: false, value: 'not-equal' };
  if (timeout <= 0) return { async: false, value: 'timed-out' };
  const { timers } = runningThread()!;
  const all = waitersHere();
  const promise = new Promise((resolve) => {
    const end = (result: string) => (): void => {
      all.delete(waiter);
      timer?.close();
      resolve(result);
    };
    const timer = Number.isFinite(timeout) ? timers.set(end('timed-out'), timeout).unref() : null;
    const waiter = { cells, index, wake: () => void timers.setImmediate(end('ok')) };
    all.add(waiter);
  });
  return { async: true, value: promise };
}

function notify(cells: Cells, index: number, count = Infinity): number {
  const all = waitersHere();
  const woken = [...all].filter((one) => isSameCell(one, cells, index)).slice(0, count);
  for (const waiter of woken) {
    all.delete(waiter);
    waiter.wake();
  }
  return woken.length;
}

export const atomics: object = Object.assign(Object.create(realAtomics), {
  wait,
  waitAsync,
  notify,
});
