/**
 * Holds back the disk operations of a leader until the end of the turn, after its messages were
 * sent. A leader may write to its own log while its followers write to theirs (dissertation,
 * 10.2.1), so its messages must not wait until a group is built and another thread uses the CPU. A
 * follower's answer waits for its write, so that begins at once, and the disk works while earlier
 * entries are applied. The order of calls is kept, each is passed on exactly once, and nothing is
 * passed on after a turn has thrown.
 */
import type { Store } from 'seedraft/replica';
import { relay } from 'seedraft/store';

export class StoreOutbox {
  readonly store: Store;
  #calls: (() => void)[] = [];

  /** While `mustWait` returns true, calls are collected until `flush`. */
  constructor(store: Store, mustWait = (): boolean => true) {
    this.store = relay(store, (call) => {
      if (this.#calls.length > 0 || mustWait()) this.#calls.push(call);
      else call();
    });
  }

  flush(): void {
    if (this.#calls.length === 0) return;
    const calls = this.#calls;
    this.#calls = [];
    for (const call of calls) call();
  }
}
