/**
 * Keeps code that may be stopped out of stdout and stderr. A stream that is stopped in the middle
 * of a write waits for that write for ever, and prints nothing more, not even the member's log.
 */

/** The output is written outside the time limit, so that of an endless loop must be cut off. */
const MAX_WRITES = 10_000;
const MAX_LENGTH = 4 * 1024 * 1024;

/** Collects what is printed from now on. The returned function prints it, and ends collecting. */
export function deferOutput(): () => void {
  const deferred: (() => void)[] = [];
  let length = 0;
  let dropped = 0;
  let isFlushed = false;

  const restorers = [process.stdout, process.stderr].map((stream) => {
    const { write } = stream;
    // Corking protects the stream from a logger that has kept a reference to its `write`.
    stream.cork();
    stream.write = (chunk: unknown, ...rest: unknown[]): boolean => {
      const run = (data: unknown): boolean => Reflect.apply(write, stream, [data, ...rest]);
      // The stream throws for a chunk of another type, and that error belongs to the caller.
      const isValid = typeof chunk === 'string' || chunk instanceof Uint8Array;
      if (!isValid || !isEncoding(rest[0]) || isFlushed) return run(chunk);

      if (deferred.length < MAX_WRITES && length < MAX_LENGTH) {
        const copy = typeof chunk === 'string' ? chunk : Buffer.from(chunk);
        deferred.push(() => run(copy));
      } else {
        dropped += 1;
        // A logger may wait for its callback before it writes again.
        const callback = rest.at(-1);
        if (typeof callback === 'function') deferred.push(() => process.nextTick(callback, null));
      }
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
    if (dropped > 0)
      console.error(`seedraft: ${dropped} further writes of your code were dropped. Print less.`);
  };
  // The last words before a `process.exit` must not be lost.
  process.on('exit', flush);
  return flush;
}

/** The second argument of `write` may also be missing, or be the callback. */
const isEncoding = (given: unknown): boolean =>
  !given || typeof given === 'function' || Buffer.isEncoding(given as string);
