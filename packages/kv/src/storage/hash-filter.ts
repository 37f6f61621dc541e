/**
 * A Bloom filter for hashes of 32 bits, of at most 16 MiB. The bits of a hash lie in one word, so
 * that a test waits for the memory once. With 10 million hashes, it takes less than 2 % of others
 * for known.
 */
export class HashFilter {
  /** By the 12 highest bits of the hash. */
  readonly #parts = new Map<number, Int32Array>();

  /** False: it was never added. */
  mayHave(hash: number): boolean {
    const word = this.#parts.get(hash >>> 20)?.[wordOf(hash)] ?? 0;
    return (bitsOf(hash) & ~word) === 0;
  }

  add(hash: number): void {
    let part = this.#parts.get(hash >>> 20);
    if (part === undefined) {
      part = new Int32Array(1024);
      this.#parts.set(hash >>> 20, part);
    }
    part[wordOf(hash)]! |= bitsOf(hash);
  }
}

const wordOf = (hash: number): number => (hash >>> 10) & 0x3ff;

function bitsOf(hash: number): number {
  const mixed = Math.imul(hash, 0x9e3779b1);
  return (1 << hash) | (1 << (hash >>> 5)) | (1 << (mixed >>> 27)) | (1 << (mixed >>> 22));
}
