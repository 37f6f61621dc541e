/** Handles the signals that ask a command to end. */

/** Ctrl-C, a supervisor, a closed terminal, Ctrl-\, and Ctrl-Break on Windows. */
export const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGBREAK'] as const;

/**
 * Runs the action with a signal that is aborted by an interruption. A second interruption ends the
 * process, because the handlers are then removed.
 */
export async function interruptible<T>(action: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const abort = new AbortController();
  const release = (): void => {
    for (const name of STOP_SIGNALS) process.removeListener(name, interrupt);
  };
  const interrupt = (): void => {
    release();
    abort.abort();
  };
  for (const name of STOP_SIGNALS) process.on(name, interrupt);
  try {
    return await action(abort.signal);
  } finally {
    release();
  }
}
