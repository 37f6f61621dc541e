/** What an optimistic transaction runs: a script, or commands that read before they write. */
import type { KvGuard } from '../../../../kv/src/index.ts';
import type { Reply } from '../codec/reply.ts';
import type { KeyRef, TransactionState } from './state.ts';

export interface Work {
  /** Keys that the work probably reads. Work on the same keys runs one after another. */
  readonly keys: readonly KeyRef[];
  /**
   * Additional guards, besides the keys that are read. If one fails, nothing is done, and the reply
   * is a null list.
   */
  readonly guards: readonly KvGuard[];
  /** True if work that writes nothing may return stale values. */
  readonly isStale: boolean;
  /**
   * Does the work, and may be called repeatedly. Returns undefined if data must be read first. If
   * it throws a Failure, nothing is changed.
   */
  run(state: TransactionState): Reply | undefined;
}

export interface Client {
  readonly hasDisconnected: boolean;
}

export interface WorkExecutor {
  /**
   * Commits the first work, and with it as many of the next ones as it can, in order. Returns their
   * replies; the others have had no effect. Throws a Failure if the first must be given up.
   */
  execute(works: readonly Work[], client: Client): Promise<readonly Reply[]>;
}

/** The most works in one commit. */
export const MAX_SHARED_WORKS = 128;
