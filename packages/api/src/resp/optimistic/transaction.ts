/**
 * Optimistic transactions: work that reads keys, decides, and writes. The work runs on the local
 * state, and its changes are proposed as one transaction with a guard on each key that it read. If
 * one of them has changed, the work is repeated. So the result is the same as if no other client
 * existed, on every member.
 *
 * The work whose turn it is takes others along in its commit: the next ones of its pipeline, and
 * those that wait for its keys. A later work that causes any trouble is left out, together with all
 * after it, and has had no effect. So only the first work of a commit can fail alone or wait for a
 * lock, and it does so within its own time limit.
 */
import {
  type KvGuard,
  type KvTransact,
  MAX_LIST_LENGTH,
  meets,
  transact,
} from '../../../../kv/src/index.ts';
import type { ReadMode } from '../../../../replica/src/index.ts';
import type { Gateway } from '../../gateway.ts';
import { Failure, NULL_ARRAY, type Reply } from '../codec/reply.ts';
import { ask } from '../kv/ask.ts';
import { ClusterFailure } from '../kv/gateway-failure.ts';
import { expectResult } from '../kv/results.ts';
import { ALL_KEYS, ClusterLocks } from './cluster-locks.ts';
import { Commit, type Run } from './commit.ts';
import { type Claim, KeyQueues } from './key-queues.ts';
import { LaterWorks } from './later-works.ts';
import { MemberReads } from './member-reads.ts';
import { keyId, TransactionState } from './state.ts';
import { TimeLimit } from './time-limit.ts';
import { type Client, MAX_SHARED_WORKS, type Work, type WorkExecutor } from './work.ts';

/** One call of `execute`. */
interface Request {
  readonly works: readonly Work[];
  readonly limit: TimeLimit;
  resolve(replies: readonly Reply[]): void;
  reject(thrown: unknown): void;
}

type Attempt = { readonly replies: readonly Reply[] } | Conflict;

interface Conflict {
  /** The keys to lock. */
  readonly changed: readonly string[];
  /** The most works for the next attempt. */
  readonly maxWorks: number;
}

/** After this many conflicts, the keys are locked against other members. */
const MAX_CONFLICTS = 2;
/** After this many, the locks have not helped, and the first work goes on alone. */
const MAX_SHARED_CONFLICTS = MAX_CONFLICTS + 2;
/** Work that has been rerun this often for missing data can be killed. */
const BUSY_RUNS = 8;
const KEPT_CHANGING =
  'TRYAGAIN other clients kept changing the same keys: nothing was changed. Try again.';
const TOO_MANY_KEYS = `ERR the script exceeded its limit of ${MAX_LIST_LENGTH} keys: nothing was changed. Split the work over several calls.`;

export class OptimisticTransaction implements WorkExecutor {
  readonly #gateway: Gateway;
  readonly #queues = new KeyQueues<Request>((request) => void this.#serve(request));
  readonly clusterLocks: ClusterLocks;
  readonly #busy = new Set<TimeLimit>();
  /** Works whose shared commit was refused, as at the state's limit. Each gets its own answer. */
  readonly #refused = new WeakSet<Work>();

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
    this.clusterLocks = new ClusterLocks(gateway);
  }

  execute(works: readonly Work[], client: Client): Promise<readonly Reply[]> {
    return new Promise((resolve, reject) => {
      const request = { works, limit: new TimeLimit(client), resolve, reject };
      this.#queues.enter(request, works[0]!.keys.map(keyId));
    });
  }

  /** Whether `kill` would end any work. */
  get isBusy(): boolean {
    return this.#busy.size > 0;
  }

  /** Aborts work that keeps being rerun. None of it has changed anything yet. */
  kill(): void {
    for (const limit of this.#busy) limit.kill();
  }

  async #serve(first: Request): Promise<void> {
    const line = this.#lineOf(first);
    const served: Request[] = [];
    try {
      const replies = [...(await this.#commit(line))];
      for (const request of line) {
        if (replies.length === 0) break;
        request.resolve(replies.splice(0, request.works.length));
        served.push(request);
      }
    } catch (thrown) {
      first.reject(thrown);
      served.push(first);
    }
    this.#queues.leave(served);
  }

  /**
   * The requests that may share the commit of `first`. They must have arrived before its first
   * read, since a work that writes nothing may be answered from that read.
   */
  #lineOf(first: Request): Request[] {
    const line: Request[] = [];
    const now = performance.now();
    let works = 0;
    for (const request of this.#queues.lineOf(first)) {
      if (request !== first && (works >= MAX_SHARED_WORKS || now >= request.limit.until)) break;
      line.push(request);
      works += request.works.length;
    }
    return line;
  }

  /** Runs the works of the requests until the first ones commit, and returns their replies. */
  async #commit(line: readonly Request[]): Promise<readonly Reply[]> {
    const { limit } = line[0]!;
    const { until } = limit;
    const all = line.flatMap(({ works }) => works).slice(0, MAX_SHARED_WORKS);
    const unshared = all.findIndex((work) => !this.#mayShare(work));
    let works = unshared < 0 ? all : all.slice(0, Math.max(1, unshared));
    let unlock: KvTransact | null = null;
    let hasAllKeys = false;
    let conflicts = 0;
    try {
      for (; performance.now() < until; conflicts += 1) {
        // The local state is nearly always current. If not, the next attempt reads through the
        // leader.
        const mode = conflicts === 0 ? 'stale' : 'linearizable';
        const claim = this.#queues.claim(line);
        const attempt: Attempt = await this.#attempt(works, claim, mode, limit, hasAllKeys).finally(
          claim.release,
        );
        if ('replies' in attempt) return attempt.replies;
        works = works.slice(0, conflicts < MAX_SHARED_CONFLICTS ? attempt.maxWorks : 1);
        const needsAllKeys: boolean = attempt.changed[0] === ALL_KEYS;
        if (unlock !== null || conflicts < (needsAllKeys ? 1 : MAX_CONFLICTS)) continue;
        unlock = await this.clusterLocks.acquire(attempt.changed, until);
        hasAllKeys = needsAllKeys && unlock !== null;
      }
      return [new ClusterFailure(KEPT_CHANGING, false)];
    } catch (thrown) {
      // An earlier attempt has finished, so the time went into conflicts and not into the work.
      if (conflicts > 0 && thrown === limit.exceeded)
        return [new ClusterFailure(KEPT_CHANGING, false)];
      throw thrown;
    } finally {
      if (unlock !== null) await this.#gateway.ask({ type: 'Command', command: unlock });
    }
  }

  #mayShare(work: Work): boolean {
    return work.guards.length === 0 && !work.isStale && !this.#refused.has(work);
  }

  async #attempt(
    works: readonly Work[],
    claim: Claim,
    mode: ReadMode,
    limit: TimeLimit,
    hasAllKeys: boolean,
  ): Promise<Attempt> {
    const work = works[0]!;
    const reads = new MemberReads(this.#gateway, limit);
    if (mode === 'linearizable') await reads.refresh();
    await reads.readKeys(work.keys);
    const first = await this.#run(work, reads, limit).finally(() => this.#busy.delete(limit));
    // A member that lags behind has an old time too.
    const mayBeOld = (): boolean => work.isStale && first.state.changes().steps.length === 0;
    if (first.state.isTimeAsked && !reads.isRefreshed && !mayBeOld())
      return await this.#attempt(works, claim, 'linearizable', limit, hasAllKeys);

    const ofNamespaces = first.state.namespaceReads.guards();
    const keys = first.state.keyIds;
    if (keys.length + ofNamespaces.length > MAX_LIST_LENGTH) throw new Failure(TOO_MANY_KEYS);
    const commit = new Commit(reads, first, ofNamespaces.length);
    if (works.length > 1 && this.clusterLocks.areFree(keys)) {
      const mayUse = (ids: readonly string[]): boolean =>
        this.clusterLocks.areFree(ids) && claim.take(ids);
      await new LaterWorks(reads, first).addTo(commit, works.slice(1), mayUse);
    }
    const { replies, guards, steps } = commit;
    const isReadOnly = steps.length === 0 && work.guards.length === 0;
    if (isReadOnly && (work.isStale || reads.isCurrent)) return { replies };

    const changed = ofNamespaces.length > 0 ? [ALL_KEYS] : keys;
    const conflict = { changed, maxWorks: works.length };
    // If a later work has lost, it is left out, so that its keys cannot hold up the first.
    const conflictAt = (guard: number): Conflict => ({
      changed,
      maxWorks: commit.ownerOf(guard) || works.length,
    });
    if (!hasAllKeys && (await this.clusterLocks.waitUntilFree(keys, limit.until))) return conflict;
    if (isReadOnly) {
      const unmet = await this.#firstUnmet([...guards, ...ofNamespaces]);
      return unmet === null ? { replies } : conflictAt(unmet);
    }

    const command = transact([...work.guards, ...guards, ...ofNamespaces], steps);
    try {
      const result = await ask(this.#gateway, { type: 'Command', command });
      const end = expectResult(result, 'done', 'unmet');
      if (end.status === 'done') return { replies };
      return end.guard < work.guards.length ? { replies: [NULL_ARRAY] } : conflictAt(end.guard);
    } catch (thrown) {
      if (thrown instanceof ClusterFailure) return { replies: replies.map(() => thrown) };
      if (!(thrown instanceof Failure) || replies.length === 1) throw thrown;
      for (const refused of works.slice(0, replies.length)) this.#refused.add(refused);
      return { changed, maxWorks: 1 };
    }
  }

  /** Runs the work until it has all the data that it needs. */
  async #run(work: Work, reads: MemberReads, limit: TimeLimit): Promise<Run> {
    const isLate = (): boolean => performance.now() >= limit.until;
    // Not kept after a conflict: the script would see a time before that of the write that won.
    const timeReplies: Reply[] = [];
    let mayGuess = true;

    for (let runs = 1; ; runs += 1) {
      const state = new TransactionState(reads, work.keys, {
        time: this.#gateway.clusterTimeNow(),
        timeReplies,
        mayGuess,
        isLate,
      });
      let reply: Reply | undefined;
      const began = performance.now();
      try {
        reply = work.run(state);
      } catch (thrown) {
        if (state.missing === null || !(thrown instanceof Failure)) throw thrown;
        // A guessed value may have caused an endless loop, which is too slow to risk again.
        mayGuess = false;
      }
      const { missing } = state;
      if (missing === null && reply !== undefined) {
        return { state, reply, duration: performance.now() - began };
      }

      limit.check();
      if (runs === BUSY_RUNS) this.#busy.add(limit);
      if (missing === null) continue;
      if (state.keyIds.length - missing.keys.length > MAX_LIST_LENGTH) {
        throw new Failure(TOO_MANY_KEYS);
      }
      await reads.readKeys(missing.keys);
      for (const query of missing.queries) await reads.readQuery(query);
      if (runs > 1) limit.check();
    }
  }

  /**
   * Checks the guards at one index of the log, which is at least as new as this call. Returns the
   * position of the first that fails, or null.
   */
  async #firstUnmet(guards: readonly KvGuard[]): Promise<number | null> {
    if (guards.length === 0) return null;
    const query = meets(guards);
    const result = await ask(this.#gateway, { type: 'Query', mode: 'linearizable', query });
    const end = expectResult(result, 'done', 'unmet');
    return end.status === 'done' ? null : end.guard;
  }
}
