/**
 * The visited states: a set of 64-bit hashes in one typed array with open addressing, and for each
 * state its parent and the move from there, in order of discovery. Two states with the same hash
 * count as one. Among n states this happens with a probability of about n * n / 2^65 (1e6 states:
 * 3e-8; 1e8: 3e-4), and would at worst leave the later one unvisited.
 */

const CHUNK = 1 << 18;

/** An append-only list of 32-bit numbers that never copies its contents. */
export class Words {
  length = 0;
  readonly #chunks: Uint32Array[] = [];

  push(value: number): void {
    if (this.length === this.#chunks.length * CHUNK) this.#chunks.push(new Uint32Array(CHUNK));
    this.#chunks[(this.length / CHUNK) | 0]![this.length % CHUNK] = value;
    this.length += 1;
  }

  at(index: number): number {
    return this.#chunks[(index / CHUNK) | 0]![index % CHUNK]!;
  }

  get bytes(): number {
    return this.#chunks.length * CHUNK * 4;
  }
}

export class Seen {
  size = 0;
  #table = new Uint32Array(2 << 16);
  #mask = (1 << 16) - 1;

  /** Adds a hash. Returns false if it was already in the set. */
  add(hi: number, lo: number): boolean {
    // Two zeros mark an empty slot.
    const low = hi === 0 && lo === 0 ? 1 : lo;
    if (!this.#insert(hi, low)) return false;
    this.size += 1;
    if (this.size * 5 > (this.#mask + 1) * 3) this.#grow();
    return true;
  }

  get bytes(): number {
    return this.#table.byteLength;
  }

  #insert(hi: number, lo: number): boolean {
    const table = this.#table;
    const high = hi >>> 0;
    const low = lo >>> 0;
    for (let at = (lo ^ (hi << 7)) & this.#mask; ; at = (at + 1) & this.#mask) {
      const here = table[2 * at]!;
      const there = table[2 * at + 1]!;
      if (here === high && there === low) return false;
      if (here !== 0 || there !== 0) continue;
      table[2 * at] = high;
      table[2 * at + 1] = low;
      return true;
    }
  }

  #grow(): void {
    const old = this.#table;
    this.#table = new Uint32Array(2 * old.length);
    this.#mask = 2 * this.#mask + 1;
    for (let at = 0; at < old.length; at += 2) {
      const hi = old[at]!;
      const lo = old[at + 1]!;
      if (hi !== 0 || lo !== 0) this.#insert(hi, lo);
    }
  }
}
