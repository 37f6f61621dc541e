/**
 * A queue of received bytes that have not been processed yet. Appending takes amortised linear time,
 * however small the chunks are. Concatenating buffers for each chunk would let a client that sends
 * byte by byte keep the process busy.
 */
export class HeldBytes {
  #held: Buffer = Buffer.alloc(0);
  #from = 0;
  #to = 0;

  get length(): number {
    return this.#to - this.#from;
  }

  /** The bytes, valid until the next `append`. */
  get view(): Buffer {
    return this.#held.subarray(this.#from, this.#to);
  }

  append(piece: Uint8Array): void {
    const { length } = this;
    if (this.#to + piece.length > this.#held.length) {
      const needed = length + piece.length;
      const larger =
        needed <= this.#held.length ? this.#held : Buffer.allocUnsafe(Math.max(needed, 2 * length));
      this.#held.copy(larger, 0, this.#from, this.#to);
      this.#held = larger;
      this.#from = 0;
      this.#to = length;
    }

    this.#held.set(piece, this.#to);
    this.#to += piece.length;
  }

  /** Removes the first `count` bytes. */
  drop(count: number): void {
    this.#from += count;
    if (this.#from < this.#to) return;
    this.#held = Buffer.alloc(0);
    this.#from = 0;
    this.#to = 0;
  }
}
