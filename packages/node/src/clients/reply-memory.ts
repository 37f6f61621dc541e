/**
 * Accounts for the unsent replies of all clients of a member, to decide whose reads may run. The
 * size of an answer is known only after the read, so a connection may exceed its share by one
 * answer.
 */

/** These thresholds for unsent bytes are multiples of `clientQueueBytes`. */
const ROOM_OF_CONNECTION = 1 / 4;
const SCARCE = 2;
const FULL = 4;
const FULL_FOR_MEDIUM = 6;
const EXHAUSTED = 8;

/** Each connection may always have this many unsent bytes, so that small reads can run. */
export const SMALL_BACKLOG = 32 * 1024;
/** Some memory is reserved for answers up to this size, so that larger ones cannot block them. */
const MEDIUM_ANSWER = 256 * 1024;

export class ReplyMemory {
  bytes = 0;
  readonly #unit: number;
  readonly #onRoom: () => void;

  /** `onRoom` is called when memory has been freed, so that every connection may buffer more. */
  constructor(clientQueueBytes: number, onRoom: () => void) {
    this.#unit = clientQueueBytes;
    this.#onRoom = onRoom;
  }

  /** The number of unsent bytes at which a connection's reads are deferred. */
  get share(): number {
    return this.bytes < SCARCE * this.#unit ? ROOM_OF_CONNECTION * this.#unit : SMALL_BACKLOG;
  }

  /** Whether memory is so full that all reads with large answers are deferred. */
  get isFull(): boolean {
    return this.bytes >= FULL * this.#unit;
  }

  fits(answer: number): boolean {
    if (answer <= SMALL_BACKLOG) return true;
    return this.bytes < (answer <= MEDIUM_ANSWER ? FULL_FOR_MEDIUM : FULL) * this.#unit;
  }

  /**
   * Whether the unsent replies have reached the highest threshold. Reads are deferred well below
   * it, so only other replies, such as the results of commands, can fill this much memory.
   */
  get isExhausted(): boolean {
    return this.bytes >= EXHAUSTED * this.#unit;
  }

  add(change: number): void {
    if (change >= 0) {
      this.bytes += change;
      return;
    }
    const { share, isFull } = this;
    this.bytes += change;
    if (this.share > share || (isFull && !this.isFull)) this.#onRoom();
  }
}
