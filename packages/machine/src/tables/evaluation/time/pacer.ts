/**
 * Spreads the beginnings of effects and of token checks over the turns of the event loop. They run
 * outside of the replica and its budget, and many short ones together would block the member.
 */

/** In ms for one turn. */
const BUDGET = 20;

export class Pacer {
  readonly #now: () => number;
  readonly #waiting = new Set<() => void>();
  #used = 0;
  #isScheduled = false;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Calls `begin` at once if this turn has time left. It must not throw. */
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
