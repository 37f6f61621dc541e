/**
 * Holds back a leader's disk operations until the end of the turn, after its messages were sent.
 *
 * A leader may write its log while its followers write theirs (dissertation, 10.2.1), so its
 * messages should not wait while a write is prepared and LevelDB's thread takes the CPU. A
 * follower's reply waits for its write, so that write starts at once and runs while earlier entries
 * are applied. Calls are passed on in order, exactly once, and never after a turn has thrown.
 */
import type { Store } from '../../../replica/src/index.ts';
import { relay } from '../../../store/src/index.ts';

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
