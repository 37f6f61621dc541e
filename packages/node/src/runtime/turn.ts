/**
 * One turn of the event loop: handles everything that arrived while sockets and disk were polled,
 * flushes every socket once, then starts disk operations. Batches thus grow with the load, without
 * a timer.
 */
import { executionAsyncId } from 'node:async_hooks';
import { unwindAsyncStack } from './async-stack.ts';

export interface Flushable {
  flush(): void;
}

export class Turn {
  readonly #work: () => void;
  readonly #afterwards: () => void;
  readonly #flushes: Flushable[] = [];
  #isScheduled = false;
  #isRunning = false;
  readonly #run = (): void => {
    const asyncId = executionAsyncId();
    this.#isScheduled = false;
    this.#isRunning = true;
    this.#work();
    // A flush may cause further ones, which are appended to the list.
    for (let i = 0; i < this.#flushes.length; i += 1) this.#flushes[i]!.flush();
    this.#flushes.length = 0;
    this.#afterwards();
    this.#isRunning = false;
    if (executionAsyncId() !== asyncId) unwindAsyncStack();
  };

  /** `afterwards` is called once the kernel has been given everything that the turn sends. */
  constructor(work: () => void, afterwards: () => void) {
    this.#work = work;
    this.#afterwards = afterwards;
  }

  /** Requests a turn, because something arrived. */
  request(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    // Runs after the poll phase, so that inputs of other sockets belong to the same turn.
    setImmediate(this.#run);
  }

  /** Flushes `flushable` at the end of this turn, or of the next one. */
  flushLater(flushable: Flushable): void {
    this.#flushes.push(flushable);
    if (!this.#isRunning) this.request();
  }
}
