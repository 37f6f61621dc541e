/**
 * Optimistic transactions: work that reads keys, decides, and writes. The work runs on the local
 * state, and its changes are proposed as one transaction with a guard on each key that it read. If
 * one of them has changed, the work is repeated. So the result is the same as if no other client
 * existed, on every member.
 */
import { count, type KvGuard, type KvTransact, MAX_LIST_LENGTH, meets, transact } from '#kv';
import type { ReadMode } from '#replica';
import type { Gateway } from '../../gateway.ts';
import { Failure, NULL_ARRAY, type Reply } from '../codec/reply.ts';
import { ask, isIsolated } from '../kv/ask.ts';
import { expectResult } from '../kv/results.ts';
import { ClusterClock } from './cluster-clock.ts';
import { ALL_KEYS, ClusterLocks } from './cluster-locks.ts';
import { LocalLocks } from './local-locks.ts';
import { MemberReads } from './member-reads.ts';
import { type KeyRef, keyId, TransactionState } from './state.ts';
import { TimeLimit } from './time-limit.ts';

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

/** The result of one attempt: the reply, or the keys to lock after a conflict. */
type Attempt = { readonly reply: Reply } | { readonly changed: readonly string[] };

/** After this many conflicts, the keys are locked against other members. */
const MAX_CONFLICTS = 2;
/** Work that has been rerun this often for missing data can be killed. */
const BUSY_RUNS = 8;
const KEPT_CHANGING =
  'TRYAGAIN other clients kept changing the same keys: nothing was changed. Try again.';
const TOO_MANY_KEYS = `ERR a script uses at most ${MAX_LIST_LENGTH} keys: nothing was changed. Split the work over several calls.`;

export class OptimisticTransaction {
  readonly #gateway: Gateway;
  readonly #clock: ClusterClock;
  readonly #localLocks = new LocalLocks();
  readonly clusterLocks: ClusterLocks;
  readonly #busy = new Set<TimeLimit>();

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
    this.#clock = new ClusterClock(gateway);
    this.clusterLocks = new ClusterLocks(gateway);
  }

  /** Runs the work until it commits. Throws a Failure if it must be given up. */
  async execute(work: Work, client: { readonly hasDisconnected: boolean }): Promise<Reply> {
    const limit = new TimeLimit(client);
    const { until } = limit;
    const end = await this.#localLocks.acquire(work.keys.map(keyId));
    let unlock: KvTransact | null = null;
    let hasAllKeys = false;
    let conflicts = 0;
    try {
      for (; performance.now() < until; conflicts += 1) {
        // The local state is nearly always current. If not, the next attempt reads through the
        // leader.
        const mode = conflicts === 0 ? 'stale' : 'linearizable';
        const attempt = await this.#attempt(work, mode, limit, hasAllKeys);
        if ('reply' in attempt) return attempt.reply;
        const needsAllKeys = attempt.changed[0] === ALL_KEYS;
        if (unlock !== null || conflicts < (needsAllKeys ? 1 : MAX_CONFLICTS)) continue;
        unlock = await this.clusterLocks.acquire(attempt.changed, until);
        hasAllKeys = needsAllKeys && unlock !== null;
      }
      return new Failure(KEPT_CHANGING);
    } catch (thrown) {
      // An earlier attempt has finished, so the time went into conflicts and not into the work.
      if (conflicts > 0 && thrown === limit.exceeded) return new Failure(KEPT_CHANGING);
      throw thrown;
    } finally {
      if (unlock !== null) await this.#gateway.ask({ type: 'Command', command: unlock });
      end();
    }
  }

  /** Whether `kill` would end any work. */
  get isBusy(): boolean {
    return this.#busy.size > 0;
  }

  /** Aborts work that keeps being rerun. None of it has changed anything yet. */
  kill(): void {
    for (const limit of this.#busy) limit.kill();
  }

  async #attempt(
    work: Work,
    mode: ReadMode,
    limit: TimeLimit,
    hasAllKeys: boolean,
  ): Promise<Attempt> {
    const reads = new MemberReads(this.#gateway, limit);
    if (mode === 'linearizable') await reads.refresh();
    await reads.readKeys(work.keys);
    const { state, reply } = await this.#run(work, reads, limit).finally(() =>
      this.#busy.delete(limit),
    );

    const ofNamespaces = state.namespaceReads.guards();
    const guards = [...state.guards, ...ofNamespaces];
    if (guards.length > MAX_LIST_LENGTH) throw new Failure(TOO_MANY_KEYS);
    const steps = state.steps();
    const isReadOnly = steps.length === 0 && work.guards.length === 0;
    if (isReadOnly && (work.isStale || reads.isCurrent)) return { reply };

    const keys = guards.map(([namespace, key]) => keyId({ namespace, key }));
    const conflict = { changed: ofNamespaces.length > 0 ? [ALL_KEYS] : keys };
    if (!hasAllKeys && (await this.clusterLocks.waitUntilFree(keys, limit.until))) return conflict;
    if (isReadOnly) return (await this.#stillHold(guards)) ? { reply } : conflict;

    const usable = await this.#usableGuards(ofNamespaces);
    if (usable === null) return conflict;
    const command = transact([...work.guards, ...state.guards, ...usable], steps);
    const result = await ask(this.#gateway, { type: 'Command', command });
    this.#clock.update();
    const end = expectResult(result, 'done', 'unmet');
    if (end.status === 'done') return { reply };
    return end.guard < work.guards.length ? { reply: NULL_ARRAY } : conflict;
  }

  /** Runs the work until it has all the data that it needs. */
  async #run(
    work: Work,
    reads: MemberReads,
    limit: TimeLimit,
  ): Promise<{ state: TransactionState; reply: Reply }> {
    const isLate = (): boolean => performance.now() >= limit.until;
    // Not kept after a conflict: the script would see a time before that of the write that won.
    const timeReplies: Reply[] = [];
    let mayGuess = true;

    for (let runs = 1; ; runs += 1) {
      const state = new TransactionState(reads, work.keys, {
        time: this.#clock.now,
        timeReplies,
        mayGuess,
        isLate,
      });
      let reply: Reply | undefined;
      try {
        reply = work.run(state);
      } catch (thrown) {
        if (state.missing === null || !(thrown instanceof Failure)) throw thrown;
        // A guessed value may have caused an endless loop, which is too slow to risk again.
        mayGuess = false;
      }
      const { missing } = state;
      if (missing === null && reply !== undefined) return { state, reply };

      limit.check();
      if (runs === BUSY_RUNS) this.#busy.add(limit);
      if (missing === null) continue;
      if (state.guards.length - missing.keys.length > MAX_LIST_LENGTH) {
        throw new Failure(TOO_MANY_KEYS);
      }
      if (missing.time) {
        await ask(this.#gateway, { type: 'Command', command: count('') });
        this.#clock.update();
      }
      await reads.readKeys(missing.keys);
      for (const query of missing.queries) await reads.readQuery(query);
      if (runs > 1) limit.check();
    }
  }

  /**
   * Returns the guards of namespaces that a commit can carry. Below feature level 6 these are none,
   * so the guards are checked now instead, and the result is null if one fails.
   */
  async #usableGuards(guards: readonly KvGuard[]): Promise<readonly KvGuard[] | null> {
    if (guards.length === 0 || isIsolated(this.#gateway)) return guards;
    if (!(await this.#stillHold(guards))) return null;
    // The check has brought this member up to date, so it may have learned of the raise.
    return isIsolated(this.#gateway) ? guards : [];
  }

  /** Whether all guards hold at one index of the log, which is at least as new as this call. */
  async #stillHold(guards: readonly KvGuard[]): Promise<boolean> {
    if (guards.length === 0) return true;
    const query = meets(guards);
    const result = await ask(this.#gateway, { type: 'Query', mode: 'linearizable', query });
    return expectResult(result, 'done', 'unmet').status === 'done';
  }
}
