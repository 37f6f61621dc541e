/**
 * Spreads the starts of effects and token checks over several turns of the event loop. They run
 * outside the replica's time budget, so many short ones in a row would block the member.
 */

/** The ms that may be used in one turn of the event loop. */
const BUDGET = 20;

export class Pacer {
  readonly #now: () => number;
  readonly #waiting = new Set<() => void>();
  #used = 0;
  #isScheduled = false;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Calls `begin` now if this turn has time left, and otherwise later. `begin` must not throw. */
  run(begin: () => void): void {
    if (!this.#isScheduled) setImmediate(() => this.#nextTurn());
    this.#isScheduled = true;
    if (this.#used >= BUDGET) {
      this.#waiting.add(begin);
      return;
    }
    const began = this.#now();
    begin();
    this.#used += this.#now() - began;
  }

  #nextTurn(): void {
    this.#isScheduled = false;
    this.#used = 0;
    for (const begin of this.#waiting) {
      if (this.#used >= BUDGET) return;
      this.#waiting.delete(begin);
      this.run(begin);
    }
  }
}
