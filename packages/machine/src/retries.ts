/** Sends an operation again while the cluster answers that it has not run it. */
import { retryDelayOf } from './protocol.ts';
import type { CallOptions } from './types.ts';

/** For a call without a timeout of its own, in ms. */
const DEFAULT_TIMEOUT = 10_000;
const MIN_ATTEMPT = 250;

/**
 * Returns the first other answer, or the last one when the timeout is over. Each attempt is a new
 * request, since a session would repeat its answer.
 */
export async function sendUntilRun<Options extends CallOptions>(
  send: (options: Options | undefined) => Promise<unknown>,
  options?: Options,
  timeout = DEFAULT_TIMEOUT,
): Promise<unknown> {
  const began = performance.now();
  let answer = await send(options);
  for (let delay = retryDelayOf(answer); delay !== undefined; delay = retryDelayOf(answer)) {
    const left = Math.floor((options?.timeout ?? timeout) - (performance.now() - began) - delay);
    // An attempt that ends by its timeout would turn a certain outcome into an unknown one.
    if (left < MIN_ATTEMPT) break;
    // The next attempt throws the error for an aborted call.
    if (delay > 0) await sleep(delay, options?.signal);
    answer = await send(options?.timeout === undefined ? options : { ...options, timeout: left });
  }
  return answer;
}

/** Resolves early if `signal` aborts. Uses the global `setTimeout`, so that fake timers work. */
function sleep(milliseconds: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, milliseconds);
    if (signal?.aborted) end();
    else signal?.addEventListener('abort', end);
  });
}
