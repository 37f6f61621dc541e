/**
 * Wraps the store for the node: it reports events only on later turns, never within a call, so that
 * a caller in the middle of a step is not called back. The order of events is kept, and after `end`
 * there are none.
 */
import type { Store } from '../../../replica/src/index.ts';
import { relay } from '../format/relay.ts';
import type { StoreEvents } from '../format/store-events.ts';

/** Delays the events of a store. */
export class LaterEvents {
  /** Receives the events of the store. */
  readonly events: StoreEvents;
  #waiting: (() => void)[] = [];
  #isInCall = false;
  #hasEnded = false;

  constructor(listener: StoreEvents) {
    this.events = relay(listener, (report) => this.#report(report));
  }

  /** Wraps `store` so that events are delayed while one of its methods runs. */
  wrap(store: Store): Store {
    return relay(store, (call) => {
      this.#isInCall = true;
      try {
        call();
      } finally {
        this.#isInCall = false;
      }
    });
  }

  /** Resolves when no event is waiting. */
  async drained(): Promise<void> {
    while (this.#waiting.length > 0) await new Promise((resolve) => setImmediate(resolve));
  }

  /** Drops all further events. */
  end(): void {
    this.#hasEnded = true;
  }

  #report(report: () => void): void {
    if (this.#hasEnded) return;
    if (!this.#isInCall && this.#waiting.length === 0) {
      report();
      return;
    }
    if (this.#waiting.length === 0) setImmediate(() => this.#drain());
    this.#waiting.push(report);
  }

  #drain(): void {
    const waiting = this.#waiting;
    // They stay in the list while they are reported, so that events caused by them are queued
    // behind.
    for (let i = 0; i < waiting.length; i += 1) if (!this.#hasEnded) waiting[i]!();
    this.#waiting = [];
  }
}
