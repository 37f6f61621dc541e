/**
 * A Bloom filter of at most 16 MiB for 32-bit hashes. All bits of a hash are in one word, so a test
 * costs one cache miss. With 10 million hashes, under 2% of tests are false positives.
 */
export class HashFilter {
  /** Parts of the filter, by the top 12 bits of the hash. */
  readonly #parts = new Map<number, Int32Array>();

  /** Whether the hash may have been added. False is certain. */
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
