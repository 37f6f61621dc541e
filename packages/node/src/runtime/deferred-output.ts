/**
 * Buffers the output of code that the time limit may interrupt. If stdout or stderr is interrupted
 * in the middle of a write, it waits for that write forever and prints nothing more, not even the
 * member's log.
 */

/** The buffer is flushed outside the time limit, so the output of an endless loop is truncated. */
const MAX_WRITES = 10_000;
const MAX_LENGTH = 4 * 1024 * 1024;

type Callback = (error?: Error | null) => void;

/** Consecutive strings for a stream are joined, as thousands of writes would block the member. */
interface Joined {
  readonly stream: object;
  text: string;
  readonly callbacks: Callback[];
}

function callAll(callbacks: readonly Callback[], error?: Error | null): void {
  for (const callback of callbacks) callback(error);
}

/** Starts buffering output. The returned function flushes the buffer and stops buffering. */
export function deferOutput(): () => void {
  const deferred: (() => void)[] = [];
  const callbacksOfDropped: Callback[] = [];
  let joined: Joined | null = null;
  let writes = 0;
  let length = 0;
  let dropped = 0;
  let isFlushed = false;

  const restorers = [process.stdout, process.stderr].map((stream) => {
    const { write } = stream;
    // Corking protects the stream from a logger that has kept a reference to its `write`.
    stream.cork();
    stream.write = (chunk: unknown, ...rest: unknown[]): boolean => {
      const run = (data: unknown): boolean => Reflect.apply(write, stream, [data, ...rest]);
      // Invalid arguments go straight to the stream, so that its error is thrown to the caller.
      const isValid = typeof chunk === 'string' || chunk instanceof Uint8Array;
      if (!isValid || !isEncoding(rest[0]) || isFlushed) return run(chunk);

      const callbacks = rest.filter((one): one is Callback => typeof one === 'function');
      if (writes >= MAX_WRITES || length >= MAX_LENGTH) {
        dropped += 1;
        // A logger may wait for its callback before it writes again.
        callbacksOfDropped.push(...callbacks);
      } else if (typeof chunk !== 'string' || typeof rest[0] === 'string') {
        const copy = typeof chunk === 'string' ? chunk : Buffer.from(chunk);
        joined = null;
        deferred.push(() => run(copy));
      } else if (joined?.stream === stream) {
        joined.text += chunk;
        joined.callbacks.push(...callbacks);
      } else {
        const first = { stream, text: chunk, callbacks };
        const done: Callback = (error) => callAll(callbacks, error);
        deferred.push(() => Reflect.apply(write, stream, [first.text, done]));
        joined = first;
      }
      writes += 1;
      length += chunk.length;
      return true;
    };
    return (): void => {
      stream.write = write;
      stream.uncork();
    };
  });

  const flush = (): void => {
    process.off('exit', flush);
    isFlushed = true;
    for (const restore of restorers) restore();
    for (const run of deferred.splice(0)) run();
    if (callbacksOfDropped.length > 0) process.nextTick(callAll, callbacksOfDropped, null);
    if (dropped > 0)
      console.error(`seedraft: ${dropped} further writes of your code were dropped. Print less.`);
  };
  // Output that was written just before a `process.exit` must not be lost.
  process.on('exit', flush);
  return flush;
}

/** The second argument of `write` may also be missing, or be the callback. */
const isEncoding = (given: unknown): boolean =>
  !given || typeof given === 'function' || Buffer.isEncoding(given as string);
