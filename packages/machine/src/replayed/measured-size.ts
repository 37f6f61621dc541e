/** Keeps the size of a state up to date, at a constant cost for each command. */
import { type Size, sizeOf } from '../values/size.ts';

/** The steps of a measurement that one command pays for, beside a quarter of its input's bytes. */
const STEPS_PER_CHANGE = 32;
/** The state is measured sooner if it has grown by this share at its latest rate. */
const MAX_GROWTH = 1 / 8;
/** Growth below this size does not matter to any limit. */
const SMALL_BYTES = 4096;

export class MeasuredSize {
  #size: Size = { bytes: 0, heapBytes: 0, steps: 0 };
  /** The steps that were paid for since the last measurement, and when the next one is due. */
  #paid = 1;
  #due = 0;
  #isWanted = false;

  get last(): Size {
    return this.#size;
  }

  noteChange(inputBytes: number): void {
    this.#paid += STEPS_PER_CHANGE + inputBytes / 4;
  }

  /** Measures at the first call of `of` that follows a change. */
  want(): void {
    this.#isWanted = true;
  }

  of(state: object): Size {
    if (this.#paid === 0 || (this.#paid < this.#due && !this.#isWanted)) return this.#size;

    const [before, size] = [this.#size, sizeOf(state)];
    const growth = Math.max(
      (size.bytes - before.bytes) / Math.max(size.bytes, SMALL_BYTES),
      (size.heapBytes - before.heapBytes) / Math.max(size.heapBytes, 16 * SMALL_BYTES),
    );
    this.#due = Math.min(size.steps, growth > 0 ? (this.#paid * MAX_GROWTH) / growth : Infinity);
    this.#size = size;
    this.#paid = 0;
    this.#isWanted = false;
    return size;
  }
}
