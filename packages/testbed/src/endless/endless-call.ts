/** Decides when a handler counts as endless, without interrupting its thread. */
import type { PublishedHandler } from './published-handler.ts';

/** Samples are counted and no clock is read, so that a paused process does not look stuck. */
export const SAMPLE_MS = 1000;
/** A handler takes microseconds, so no load of the host explains this. */
export const ENDLESS_MS = 8000;

export class EndlessCall {
  #calls = -1;
  #samples = 0;

  /** Returns the name of the handler once the same call has been running for too long. */
  take({ name, calls }: PublishedHandler): string | null {
    this.#samples = calls === this.#calls ? this.#samples + 1 : 0;
    this.#calls = calls;
    return this.#samples * SAMPLE_MS < ENDLESS_MS ? null : name;
  }
}

export function describeEndless(
  handler: string,
  position: string | undefined,
  milliseconds = ENDLESS_MS,
): string {
  const at = position === undefined ? '' : ` at ${position}`;
  return `${handler} has not returned after ${milliseconds / 1000} s${at}. Likely cause: an endless loop, which would stop every member`;
}
