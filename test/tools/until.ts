/** Waits for a condition, so that no test depends on how long something takes. */
import { setTimeout as pause } from 'node:timers/promises';

const LIMIT_MS = 120_000;

export type Found<T> = T | null | undefined | false;

/**
 * Polls until `poll` returns a value. Throws after two minutes, with `details` in the message.
 */
export async function until<T>(
  what: string,
  poll: () => Promise<Found<T>> | Found<T>,
  details = () => '',
): Promise<T> {
  const began = performance.now();
  while (performance.now() - began < LIMIT_MS) {
    const found = await poll();
    if (found !== null && found !== undefined && found !== false) return found;
    // Most long waits are for a process that starts, from which each poll takes CPU time.
    await pause(performance.now() - began < 500 ? 25 : 100);
  }
  throw timedOut(what, details);
}

/** Gives a promise the same limit as `until`. */
export function waitFor<T>(what: string, promise: Promise<T>, details = () => ''): Promise<T> {
  const { promise: overdue, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => reject(timedOut(what, details)), LIMIT_MS);
  return Promise.race([promise, overdue]).finally(() => clearTimeout(timer));
}

const timedOut = (what: string, details: () => string): Error =>
  new Error(`timed out waiting for: ${what} ${details()}`);
