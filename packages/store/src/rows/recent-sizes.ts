/**
 * A direct-mapped cache of the sizes of recently read or written contents, by row name. It holds
 * nearly all contents that are about to be replaced.
 */
import { checksumOfKey } from '../format/keys.ts';

const SLOTS = 1 << 16;

export class RecentSizes {
  readonly #names = new Uint32Array(SLOTS);
  readonly #sizes = new Uint32Array(SLOTS);

  /** The size of a row's content, or 0 if it is unknown. */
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
