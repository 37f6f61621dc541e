/** Waits for a request to stop: a signal, or the exit of the parent process. */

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
export function listenForStop(): StopRequest {
  const controller = new AbortController();
  const requested = new Promise<'interrupted'>((resolve) => {
    const stop = (): void => {
      controller.abort();
      resolve('interrupted');
    };
    for (const name of ['SIGINT', 'SIGTERM'] as const) process.on(name, stop);
    process.once('disconnect', stop);
  });
  return { signal: controller.signal, requested };
}
