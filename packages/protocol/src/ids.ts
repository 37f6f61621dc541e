/**
 * Hands out the numbers of requests and operations. A number is a member's counter with that
 * member's position in the lowest bits, so members need not agree on anything. The counter is
 * reserved on disk ahead of its use. It starts no lower than a value that follows the date, which
 * keeps a member that has lost its disk clear of its earlier numbers.
 */

/** The distance between two numbers of a member. It is above the largest number of members. */
export const ID_STEP = 32;
/** How many numbers a client gets at once. */
export const CLIENT_IDS = 256;

const RESERVED_AHEAD = 1 << 14;
const PER_MS = 64;
const EPOCH = Date.UTC(2026, 0);
const YEAR = 365 * 86_400_000 * PER_MS;

/** The limit leaves half of the safe integers, whatever the clock says. */
const counterOfDate = (): number => Math.min((Date.now() - EPOCH) * PER_MS, 2 ** 47);

export class Ids {
  readonly #position: number;
  readonly #save: (reserved: number) => Promise<void>;
  #next: number;
  #reserved: number;
  #saved: Promise<void> = Promise.resolve();

  constructor(position: number, reserved: number, save: (reserved: number) => Promise<void>) {
    this.#position = position;
    this.#save = save;
    this.#reserved = reserved;
    this.#next = Math.max(reserved, counterOfDate());
  }

  /** Whether another member may have handed out this number. A wrong one would use up the rest. */
  isPlausible(id: number): boolean {
    return id / ID_STEP <= Math.max(this.#next, counterOfDate() + YEAR);
  }

  /** Resolves with the first of `count` numbers above `after`, in the order of the calls. */
  async take(count: number, after = 0): Promise<number> {
    const first = Math.max(this.#next, Math.floor(after / ID_STEP) + 1);
    this.#next = first + count;
    if (this.#next > this.#reserved) {
      this.#reserved = this.#next + RESERVED_AHEAD;
      this.#saved = this.#save(this.#reserved);
    }
    await this.#saved;
    return first * ID_STEP + this.#position;
  }
}
