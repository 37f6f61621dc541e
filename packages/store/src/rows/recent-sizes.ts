/**
 * The sizes of contents that were read or written last, by the names of their rows: among them are
 * nearly all that are about to be replaced. Each name has one slot, which the next name with the
 * same slot takes over.
 */
import { checksumOfKey } from '../format/keys.ts';

const SLOTS = 1 << 16;

export class RecentSizes {
  readonly #names = new Uint32Array(SLOTS);
  readonly #sizes = new Uint32Array(SLOTS);

  /** 0: it is not known. */
  get(name: string): number {
    const checksum = checksumOfKey(name);
    const slot = checksum % SLOTS;
    return this.#names[slot] === checksum ? this.#sizes[slot]! : 0;
  }

  set(name: string, size: number): void {
    const checksum = checksumOfKey(name);
    const slot = checksum % SLOTS;
    this.#names[slot] = checksum;
    this.#sizes[slot] = size;
  }

  clear(): void {
    this.#sizes.fill(0);
  }
}
