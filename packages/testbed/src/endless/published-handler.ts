/**
 * Tells other threads which handler is running, through shared memory. That needs no interrupt, and
 * outlives a worker whose handler has exhausted the heap or called process.exit.
 */

/**
 * The words at the start: the position of the handler's name (0 for none), and a count of calls.
 */
const [POSITION, CALLS] = [0, 1];
const HEAD_BYTES = 8;
const BYTES = 1 << 16;

/** In the thread that runs handlers: keeps the memory up to date with `current.handler`. */
export function publishHandler(
  current: { handler: string | null },
  memory: SharedArrayBuffer,
): void {
  const [words, bytes] = [new Int32Array(memory), Buffer.from(memory)];
  const positions = new Map<string, number>();
  let [handler, end] = [current.handler, HEAD_BYTES];
  const add = (name: string): number => {
    const position = end + 4 * name.length < BYTES ? end : 0;
    if (position > 0) end += bytes.write(`${name}\0`, end);
    positions.set(name, position);
    return position;
  };
  words[POSITION] = 0;
  // Delete the field first. Redefining it as an accessor would put `current` into V8's slow
  // dictionary mode.
  Reflect.deleteProperty(current, 'handler');
  Object.defineProperty(current, 'handler', {
    configurable: true,
    enumerable: true,
    get: () => handler,
    set(name: string | null) {
      handler = name;
      words[POSITION] = name === null ? 0 : (positions.get(name) ?? add(name));
      words[CALLS]! += 1;
    },
  });
}

/** In another thread: reads what `publishHandler` writes. */
export class PublishedHandler {
  readonly memory: SharedArrayBuffer;
  readonly #words: Int32Array;

  constructor(memory = new SharedArrayBuffer(BYTES)) {
    this.memory = memory;
    this.#words = new Int32Array(memory);
  }

  get name(): string | null {
    const [position, bytes] = [Atomics.load(this.#words, POSITION), Buffer.from(this.memory)];
    return position === 0 ? null : bytes.toString('utf8', position, bytes.indexOf(0, position));
  }

  /** This changes whenever a handler begins or ends. */
  get calls(): number {
    return Atomics.load(this.#words, CALLS);
  }
}
