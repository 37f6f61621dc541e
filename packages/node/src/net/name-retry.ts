/**
 * A member that listens on a host name needs DNS to start. That often fails for a moment: the
 * resolver starts later, or an orchestrator has not published the name yet.
 */

export interface NameRetry {
  /** Ends the attempts. Without it nobody could, so they end after `WITHOUT_SIGNAL_MS`. */
  readonly signal?: AbortSignal | undefined;
  readonly warn: (message: string) => void;
}

const DELAY_MS = 250;
const WARN_EVERY_MS = 10_000;
const WITHOUT_SIGNAL_MS = 30_000;

/** Repeats `listen` while it rejects because `host` does not resolve. */
export async function retryUnresolved<T>(
  host: string,
  listen: () => Promise<T>,
  { signal, warn }: NameRetry,
): Promise<T> {
  for (let waited = 0; ; waited += DELAY_MS) {
    try {
      return await listen();
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      const isOver = signal?.aborted ?? waited >= WITHOUT_SIGNAL_MS;
      if (isOver || (code !== 'EAI_AGAIN' && code !== 'ENOTFOUND')) throw error;
      if (waited % WARN_EVERY_MS === 0) {
        warn(
          `cannot listen on ${host} yet: the name does not resolve (${code}). Trying again; if the name is wrong, correct it and restart.`,
        );
      }
    }
    await new Promise((resolve) => setTimeout(resolve, DELAY_MS));
  }
}
