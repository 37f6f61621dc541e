/** A timeout for a member's response, which is extended while bytes keep arriving fast enough. */

/**
 * The slowest supported link, in bytes per ms. It is a copy of the Raft core's constant, since the
 * browser client does not load the core.
 */
const MIN_BANDWIDTH = 16;

/** The ms to allow for uploading a body, since a browser does not report upload progress. */
export const timeToSend = (body: string): number => new Blob([body]).size / MIN_BANDWIDTH;

export class Silence {
  readonly #onEnd: () => void;
  #limit = 0;
  #end = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(onEnd: () => void) {
    this.#onEnd = onEnd;
  }

  /** Allows `limit` ms of silence, and `extra` ms more before the first sign of life. */
  start(limit: number, extra = 0): void {
    this.stop();
    this.#limit = limit;
    this.#end = performance.now() + limit + extra;
    this.#timer = setTimeout(this.#onEnd, limit + extra);
  }

  /**
   * Extends the timer by the time that the bytes take at MIN_BANDWIDTH, so slower senders time out.
   */
  received(bytes: number): void {
    const limit = this.#limit;
    const left = this.#end - performance.now();
    if (limit > 0 && left < limit)
      this.start(limit, Math.min(0, left + bytes / MIN_BANDWIDTH - limit));
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#limit = 0;
  }
}

/** Yields the text of a response as it arrives. */
export async function* partsOf({ body }: Response, ...timers: Silence[]): AsyncGenerator<string> {
  const reader = body!.getReader();
  const decoder = new TextDecoder();
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    for (const silence of timers) silence.received(value.length);
    yield decoder.decode(value, { stream: true });
  }
}
