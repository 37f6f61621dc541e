/**
 * The timers of one host, on its own clock. One fires per event, so that each callback has its own
 * turn of the event loop, as in Node. A timer never fires early by the clock that the program
 * reads.
 */
import { EventQueue } from 'seedraft/sim';

/** The return value of `setTimeout`. */
export class Timer {
  /**
   * Only the latest setting counts: `refresh` and `clearTimeout` leave outdated entries in the
   * queue, which are dropped when they come first.
   */
  generation = 0;
  #hasRef = true;
  #isWaiting = false;
  readonly #timers: Timers;
  readonly delay: number;
  readonly action: () => void;
  readonly isInterval: boolean;

  constructor(timers: Timers, delay: number, action: () => void, isInterval: boolean) {
    this.#timers = timers;
    this.delay = delay;
    this.action = action;
    this.isInterval = isInterval;
  }

  ref(): this {
    return this.#change(true, this.#isWaiting);
  }

  unref(): this {
    return this.#change(false, this.#isWaiting);
  }

  /** Marks the timer as pending or not, which decides whether it keeps the program running. */
  wait(isWaiting: boolean): this {
    return this.#change(this.#hasRef, isWaiting);
  }

  #change(hasRef: boolean, isWaiting: boolean): this {
    this.#timers.holding += Number(hasRef && isWaiting) - Number(this.#hasRef && this.#isWaiting);
    this.#hasRef = hasRef;
    this.#isWaiting = isWaiting;
    return this;
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  refresh(): this {
    this.#timers.start(this);
    return this;
  }

  close(): this {
    this.generation += 1;
    return this.wait(false);
  }

  [Symbol.toPrimitive](): number {
    return this.#timers.numberOf(this);
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

/** Node replaces longer delays by 1 ms. */
const LONGEST_MS = 2 ** 31 - 1;

export class Timers {
  readonly #now: () => number;
  readonly #queue = new EventQueue();
  #immediates: Timer[] = [];
  readonly #numbered = new Map<number, Timer>();
  /** The number of waiting timers that keep the program running. */
  holding = 0;

  /** `now` reads the host's clock, in microseconds. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /**
   * When the next timer is due, in whole milliseconds of the host's clock. Infinity if none is set.
   */
  get deadline(): number {
    if (this.#immediates.length > 0) return Math.floor(this.#now() / 1000);
    const queue = this.#queue;
    while (queue.size > 0 && (queue.nextItem as Timer).generation !== queue.nextA) queue.pop();
    return queue.nextTime;
  }

  set(action: () => void, delay: unknown, isInterval = false): Timer {
    const asked = Number(delay);
    const ms = asked >= 1 && asked <= LONGEST_MS ? Math.floor(asked) : 1;
    const timer = new Timer(this, ms, action, isInterval);
    this.start(timer);
    return timer;
  }

  setImmediate(action: () => void): Timer {
    const timer = new Timer(this, 0, action, false);
    this.#immediates.push(timer);
    return timer.wait(true);
  }

  start(timer: Timer): void {
    timer.wait(true).generation += 1;
    const due = Math.ceil(this.#now() / 1000) + timer.delay;
    this.#queue.push(due, 0, timer.generation, 0, timer);
  }

  /** Programs clear a timer by the object, or by its number. */
  clear(timer: unknown): void {
    const found = timer instanceof Timer ? timer : this.#numbered.get(Number(timer));
    found?.close();
  }

  numberOf(timer: Timer): number {
    for (const [number, known] of this.#numbered) if (known === timer) return number;
    const number = this.#numbered.size + 1;
    this.#numbered.set(number, timer);
    return number;
  }

  /** Returns the next callback that is due, or null if there is none. */
  takeDue(): (() => void) | null {
    while (this.#immediates.length > 0) {
      const timer = this.#immediates.shift()!;
      if (timer.generation === 0) return timer.wait(false).action;
    }
    const shown = Math.floor(this.#now() / 1000);
    while (this.#queue.nextTime <= shown) {
      this.#queue.pop();
      const timer = this.#queue.item as Timer;
      if (this.#queue.a !== timer.generation) continue;
      if (timer.isInterval) this.start(timer);
      else timer.wait(false);
      return timer.action;
    }
    return null;
  }
}
