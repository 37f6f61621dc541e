const EMPTY = Buffer.alloc(0);

/**
 * A queue of received bytes that have not been processed yet. Appending takes amortised linear
 * time, however small the chunks are. Concatenating buffers for each chunk would let a client that
 * sends byte by byte keep the process busy.
 */
export class ByteQueue {
  #buffer: Buffer = EMPTY;
  #from = 0;
  #to = 0;
  /** Null after a change. */
  #view: Buffer | null = EMPTY;

  get length(): number {
    return this.#to - this.#from;
  }

  /** The bytes, valid until the next `append`. */
  get view(): Buffer {
    this.#view ??= this.#buffer.subarray(this.#from, this.#to);
    return this.#view;
  }

  append(chunk: Uint8Array): void {
    const { length } = this;
    if (this.#to + chunk.length > this.#buffer.length) {
      const needed = length + chunk.length;
      const larger =
        needed <= this.#buffer.length
          ? this.#buffer
          : Buffer.allocUnsafe(Math.max(needed, 2 * length));
      this.#buffer.copy(larger, 0, this.#from, this.#to);
      this.#buffer = larger;
      this.#from = 0;
      this.#to = length;
    }

    this.#buffer.set(chunk, this.#to);
    this.#to += chunk.length;
    this.#view = null;
  }

  /** Removes the first `count` bytes. */
  drop(count: number): void {
    this.#from += count;
    this.#view = null;
    if (this.#from < this.#to) return;
    this.#buffer = EMPTY;
    this.#view = EMPTY;
    this.#from = 0;
    this.#to = 0;
  }
}
