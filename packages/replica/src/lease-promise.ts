/**
 * Remembers a member's lease promises across restarts with different settings. A promise says for
 * how many ms the member may have told its leader not to vote for others.
 */
import type { RaftConfig } from '../../core/src/index.ts';
import type { RecoveredMember } from './contract/ports.ts';

/** The promises in a data directory. Each method may throw. */
export interface PromiseStore {
  list(): readonly number[];
  /** The promise is durable when this returns. */
  add(ms: number): void;
  remove(ms: number): void;
}

/** Runs an action after so many ms of the member's clock. Returns a function that cancels it. */
type After = (ms: number, action: () => void) => () => void;

export class LeasePromise {
  /** The given configuration, without leases if the promise could not be recorded. */
  readonly raft: RaftConfig;
  /** The longest promise of earlier starts in ms, or undefined if there is no record. */
  readonly #earlier: number | undefined;
  readonly #store: PromiseStore;
  #cancel: () => void = () => {};

  /** Reads the promises of earlier starts, and records this start's before any message is sent. */
  constructor(store: PromiseStore, raft: RaftConfig, after: After) {
    this.#store = store;
    const own = raft.leaseReads ? raft.electionTimeoutMin : 0;
    try {
      const known = store.list();
      if (own > 0 && !known.includes(own)) store.add(own);
      this.raft = raft;
      this.#earlier = known.length === 0 ? undefined : Math.max(...known);
      const others = known.filter((ms) => ms !== own);
      // Old promises bind this member for the longest of them from now on.
      if (others.length > 0) this.#cancel = after(Math.max(...others), () => this.#forget(others));
    } catch {
      this.raft = { ...raft, leaseReads: false };
      this.#earlier = raft.electionTimeoutMax;
    }
  }

  recall(recovered: RecoveredMember): RecoveredMember {
    if (this.#earlier === undefined) return recovered;
    return { ...recovered, core: { ...recovered.core, promised: this.#earlier } };
  }

  /** Cancels the removal of old promises, which the next start takes care of. */
  stop(): void {
    this.#cancel();
  }

  /** A promise that is not removed only makes the next start wait longer than necessary. */
  #forget(promises: readonly number[]): void {
    try {
      for (const ms of promises) this.#store.remove(ms);
    } catch {}
  }
}
