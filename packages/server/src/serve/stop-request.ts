/** Waits for a request to stop: a signal, or a message or the exit of the parent process. */

/** A parent on Windows sends this in place of SIGTERM, as pm2 does. */
export const STOP_MESSAGE = 'shutdown';
/**
 * These are Ctrl-Break and a closed console. Elsewhere, SIGHUP makes a member reload its tokens.
 */
const WINDOWS_SIGNALS = ['SIGBREAK', 'SIGHUP'] as const;

export interface StopRequest {
  /** Aborts a start in progress. */
  readonly signal: AbortSignal;
  /** Resolves when the process must stop. */
  readonly requested: Promise<'interrupted'>;
}

/**
 * The listeners remain, because a stop takes at most 10 s, and a second signal must not interrupt
 * it (npx passes on the Ctrl-C that the terminal has already sent).
 */
export function listenForStop(...further: NodeJS.Signals[]): StopRequest {
  const controller = new AbortController();
  const requested = new Promise<'interrupted'>((resolve) => {
    const stop = (): void => {
      controller.abort();
      resolve('interrupted');
    };
    const own = process.platform === 'win32' ? WINDOWS_SIGNALS : [];
    for (const name of ['SIGINT', 'SIGTERM', ...own, ...further]) process.on(name, stop);
    process.once('disconnect', stop);
    process.on('message', (message) => message === STOP_MESSAGE && stop());
  });
  return { signal: controller.signal, requested };
}
