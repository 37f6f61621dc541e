/** Waits for a state, never for time. */
import { setTimeout as pause } from 'node:timers/promises';

type Found<T> = T | null | undefined | false;

/**
 * Resolves with what `look` finds, looked for again and again; throws after two minutes, with what
 * `known` says then.
 */
export async function until<T>(
  what: string,
  look: () => Promise<Found<T>> | Found<T>,
  known = () => '',
): Promise<T> {
  const began = performance.now();
  while (performance.now() - began < 120_000) {
    const found = await look();
    if (found !== null && found !== undefined && found !== false) return found;
    await pause(25);
  }
  throw new Error(`never: ${what} ${known()}`);
}
