/** Allocates ids for requests and operations, from ranges that are first reserved on disk. */
import { counterOfDate, ID_STEP, IdCounter } from '../../../sim/src/index.ts';

const YEAR = 365 * 86_400_000;

export class Ids {
  readonly #counter: IdCounter;
  readonly #save: (reserved: number) => Promise<void>;
  #saved: Promise<void> = Promise.resolve();

  constructor(position: number, reserved: number, save: (reserved: number) => Promise<void>) {
    this.#counter = new IdCounter(position, reserved, Date.now());
    this.#save = save;
  }

  /** Whether another member may have handed out this number. A wrong one would use up the rest. */
  isPlausible(id: number): boolean {
    return id / ID_STEP <= Math.max(this.#counter.next, counterOfDate(Date.now() + YEAR));
  }

  /** Resolves with the first of `count` numbers above `after`, in the order of the calls. */
  async take(count: number, after = 0): Promise<number> {
    const { reserved } = this.#counter;
    const first = this.#counter.take(count, after);
    if (this.#counter.reserved > reserved) this.#saved = this.#save(this.#counter.reserved);
    await this.#saved;
    return first;
  }
}
