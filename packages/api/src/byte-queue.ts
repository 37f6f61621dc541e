/**
 * A queue of received bytes that have not been processed yet. Appending takes amortised linear
 * time, however small the chunks are. Concatenating buffers for each chunk would let a client that
 * sends byte by byte keep the process busy.
 */
export class ByteQueue {
  #buffer: Buffer = Buffer.alloc(0);
  #from = 0;
  #to = 0;

  get length(): number {
    return this.#to - this.#from;
  }

  /** The bytes, valid until the next `append`. */
  get view(): Buffer {
    return this.#buffer.subarray(this.#from, this.#to);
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
  }

  /** Removes the first `count` bytes. */
  drop(count: number): void {
    this.#from += count;
    if (this.#from < this.#to) return;
    this.#buffer = Buffer.alloc(0);
    this.#from = 0;
    this.#to = 0;
  }
}
