/**
 * A hard stop inside `runInAsyncScope` leaves that scope on Node's stack of async resources, and
 * Node ends the process when the enclosing callback returns (nodejs/node#38503). But Node unwinds
 * that stack after an uncaught exception which a listener has handled.
 */

/**
 * This always throws, so it must be the last call of a callback of the event loop. The process's
 * own listeners do not get the exception, since they would end the process.
 */
export function unwindAsyncStack(): never {
  const listeners = process.rawListeners('uncaughtException') as NodeJS.UncaughtExceptionListener[];
  process.removeAllListeners('uncaughtException').once('uncaughtException', () => {
    for (const listener of listeners) process.on('uncaughtException', listener);
  });
  throw new Error('seedraft leaves the async scope of a handler that a hard stop has terminated');
}
