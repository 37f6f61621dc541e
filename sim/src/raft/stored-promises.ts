/** The lease promises that a real member keeps in files, for the product's `LeasePromise`. */
import type { RaftConfig } from '../../../packages/core/src/index.ts';
import { LeasePromise, type RecoveredMember } from '../../../packages/replica/src/index.ts';

export class StoredPromises {
  readonly #promises = new Set<number>();
  /** Only a later start sees what the timer does, so it needs no event of its own. */
  #timer: { readonly at: number; readonly action: () => void } | null = null;

  /** Adds the promises of earlier boots to the state that a boot at `now` has recovered. */
  recall(recovered: RecoveredMember, raft: RaftConfig, now: number): RecoveredMember {
    const promises = this.#promises;
    const store = {
      list: () => [...promises],
      add: (ms: number) => void promises.add(ms),
      remove: (ms: number) => void promises.delete(ms),
    };
    const promise = new LeasePromise(store, raft, (ms, action) => {
      this.#timer = { at: now + ms, action };
      return () => {};
    });
    // Without a record, the core waits for what an old release may have promised. None ran here.
    return promise.recall({ ...recovered, core: { promised: 0, ...recovered.core } });
  }

  onStopped(now: number): void {
    if (this.#timer !== null && this.#timer.at <= now) this.#timer.action();
    this.#timer = null;
  }
}
