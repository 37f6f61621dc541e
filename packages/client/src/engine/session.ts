/**
 * The client's side of a session (dissertation 6.3): the sequence numbers in use, and the lowest
 * one whose answer is still needed, so that members can drop the results below it. Invariants: a
 * sequence number belongs to one command permanently; firstIncomplete never passes a sequence that
 * may be sent again.
 */

/** Members store 4096 results per session, and then refuse. */
const WINDOW = 2048;

export class Session {
  /** The timeout in ms of cluster time. */
  readonly timeout: number;
  /** The maximum distance from the lowest incomplete sequence. */
  readonly #window: number;
  /** The session id, or 0 until it is open. */
  id = 0;
  /** Whether it has ended, so that no command can be executed in it any more. */
  isExpired = false;
  /**
   * Whether the session may have expired while the client was suspended, or may have been lost in a
   * rollback. It is then used only to retry writes whose outcome is unknown.
   */
  isRetired = false;
  /**
   * When the latest answered request was first sent. The cluster has renewed the session at or
   * after this time.
   */
  aliveAt = 0;
  /** The time when an answer last confirmed it, and when a user last wrote, ms. */
  touchedAt = 0;
  usedAt = 0;
  /** When a large result arrived that no later request has confirmed, or Infinity. */
  largeResultAt = Infinity;
  #next = 1;
  #first = 1;
  /** Complete sequence numbers after #first. */
  readonly #complete = new Set<number>();

  constructor(timeout: number, window = WINDOW) {
    this.timeout = timeout;
    this.#window = window;
  }

  get firstIncomplete(): number {
    return this.#first;
  }

  get hasRoom(): boolean {
    return this.#next - this.#first < this.#window;
  }

  get hasIncomplete(): boolean {
    return this.#next > this.#first;
  }

  /** Notes the answer to a request that was first sent at `sentAt`. */
  touch(at: number, sentAt: number): void {
    this.touchedAt = at;
    if (sentAt >= this.largeResultAt) this.largeResultAt = Infinity;
    if (sentAt > this.aliveAt) this.aliveAt = sentAt;
  }

  take(): number {
    return this.#next++;
  }

  /**
   * Completes a sequence number that will not be sent again: it was answered, or no caller waits
   * for it.
   */
  complete(sequence: number): void {
    if (sequence !== this.#first) {
      if (sequence > this.#first) this.#complete.add(sequence);
      return;
    }
    this.#first += 1;
    while (this.#complete.delete(this.#first)) this.#first += 1;
  }
}
