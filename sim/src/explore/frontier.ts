/**
 * The states at one depth, stored as rows of numbers with different lengths, one after another.
 * They are read once, in the order in which they were written.
 */

const CHUNK = 1 << 18;

export class Frontier {
  rows = 0;
  readonly #chunks: Int32Array[] = [];
  #used = CHUNK;
  #reading = 0;
  #at = 0;

  push(row: Int32Array, length: number): void {
    let chunk = this.#chunks.at(-1)!;
    if (this.#used + length + 1 > CHUNK) {
      if (chunk !== undefined && this.#used < CHUNK) chunk[this.#used] = -1;
      chunk = new Int32Array(CHUNK);
      this.#chunks.push(chunk);
      this.#used = 0;
    }
    chunk[this.#used] = length;
    for (let i = 0; i < length; i += 1) chunk[this.#used + 1 + i] = row[i]!;
    this.#used += length + 1;
    this.rows += 1;
  }

  /**
   * Copies the next row and returns its length, or -1 if there is none. Releases the memory of rows
   * that were read.
   */
  shift(into: Int32Array): number {
    if (this.rows === 0) return -1;
    let chunk = this.#chunks[this.#reading]!;
    if (this.#at >= CHUNK || chunk[this.#at]! < 0) {
      this.#chunks[this.#reading] = EMPTY;
      this.#reading += 1;
      this.#at = 0;
      chunk = this.#chunks[this.#reading]!;
    }

    const length = chunk[this.#at]!;
    for (let i = 0; i < length; i += 1) into[i] = chunk[this.#at + 1 + i]!;
    this.#at += length + 1;
    this.rows -= 1;
    return length;
  }

  get bytes(): number {
    return (this.#chunks.length - this.#reading) * CHUNK * 4;
  }
}

const EMPTY = new Int32Array(0);
