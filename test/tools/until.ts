/** Waits for a condition, so that no test depends on how long something takes. */
import { setTimeout as pause } from 'node:timers/promises';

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
  while (performance.now() - began < 120_000) {
    const found = await poll();
    if (found !== null && found !== undefined && found !== false) return found;
    // Most long waits are for a process that starts, from which each poll takes CPU time.
    await pause(performance.now() - began < 500 ? 25 : 100);
  }
  throw new Error(`timed out waiting for: ${what} ${details()}`);
}
