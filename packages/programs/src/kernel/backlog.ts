/**
 * The calls from the kernel into a program. While the program hangs they wait here. Afterwards its
 * overdue timers run first, as in Node, and then each call in its own event.
 */
import type { Timers } from './timers.ts';

export interface BacklogHost {
  readonly systemTimers: Timers;
}

export class Backlog {
  readonly #host: BacklogHost;
  readonly #enter: () => void;
  readonly #hangs = new Set<object>();
  readonly #calls: (() => void)[] = [];

  /** `enter` is called before each call of the program's code. */
  constructor(host: BacklogHost, enter: () => void) {
    this.#host = host;
    this.#enter = enter;
  }

  get isHanging(): boolean {
    return this.#hangs.size > 0;
  }

  /** Whether a call would have to wait. */
  get isHolding(): boolean {
    return this.isHanging || this.#calls.length > 0;
  }

  call(action: () => void): void {
    if (this.isHolding) {
      this.#calls.push(action);
      return;
    }
    this.#enter();
    action();
  }

  /** Returns the function that ends this hang. */
  hang(): () => void {
    const hang = {};
    this.#hangs.add(hang);
    return () => {
      if (this.#hangs.delete(hang)) this.#host.systemTimers.set(() => this.#callNext(), 1);
    };
  }

  /** The program has ended. */
  clear(): void {
    this.#hangs.clear();
    this.#calls.length = 0;
  }

  #callNext(): void {
    const action = this.isHanging ? undefined : this.#calls.shift();
    if (action === undefined) return;
    if (this.#calls.length > 0) this.#host.systemTimers.setImmediate(() => this.#callNext());
    this.#enter();
    action();
  }
}
