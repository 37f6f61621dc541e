/**
 * A direct-mapped cache of the sizes of recently read or written contents, by row name. It holds
 * nearly all contents that are about to be replaced.
 */
import { checksumOfKey } from '../format/keys.ts';

const SLOTS = 1 << 16;

export class RecentSizes {
  /** Pairs of a name's checksum and a size. Allocated late: a state in memory has no contents. */
  #slots: Uint32Array | null = null;

  /** The size of a row's content, or 0 if it is unknown. */
  get(name: string): number {
    if (this.#slots === null) return 0;
    const checksum = checksumOfKey(name);
    const at = 2 * (checksum % SLOTS);
    return this.#slots[at] === checksum ? this.#slots[at + 1]! : 0;
  }

  set(name: string, size: number): void {
    this.#slots ??= new Uint32Array(2 * SLOTS);
    const checksum = checksumOfKey(name);
    const at = 2 * (checksum % SLOTS);
    this.#slots[at] = checksum;
    this.#slots[at + 1] = size;
  }

  clear(): void {
    this.#slots = null;
  }
}
