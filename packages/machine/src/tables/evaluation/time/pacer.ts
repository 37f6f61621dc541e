/**
 * Spreads the starts of effects and token checks over several turns of the event loop. They run
 * outside the replica's time budget, so many short ones in a row would block the member.
 * They also wait here while the definition is reloaded.
 */
import type { Supervisor } from '../../../../../replica/src/index.ts';

/** The ms that may be used in one turn of the event loop. */
const BUDGET = 20;

export class Pacer {
  readonly #supervisor: () => Supervisor;
  readonly #waiting = new Set<() => void>();
  #used = 0;
  #isScheduled = false;

  constructor(supervisor: () => Supervisor) {
    this.#supervisor = supervisor;
  }

  /** Calls `begin` now if this turn has time left, and otherwise later. `begin` must not throw. */
  run(begin: () => void): void {
    const { now, reloading } = this.#supervisor();
    if (reloading) {
      void reloading.then(() => this.run(begin));
      return;
    }
    if (!this.#isScheduled) setImmediate(() => this.#nextTurn());
    this.#isScheduled = true;
    if (this.#used >= BUDGET) {
      this.#waiting.add(begin);
      return;
    }
    const began = now();
    begin();
    this.#used += now() - began;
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
