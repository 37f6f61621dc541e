/**
 * The live queries of one member. A write marks the queries that have read its row as outdated, and
 * they run again once the current batch of entries is applied. Only the hash of a result is kept.
 *
 * Subscribers with the same request share one run, until that run reads `caller`. From then on the
 * query belongs to that caller, and the other callers get queries of their own.
 */
import { Hash64 } from '../../../../codec/src/index.ts';
import type { LiveQueries as Port } from '../../../../replica/src/index.ts';
import { refusalOfCall } from '../../access.ts';
import { formatBytes, formatCount } from '../../format-limit.ts';
import { type Answer, encodeAnswer } from '../../protocol.ts';
import { reject } from '../../rejection.ts';
import { answerOf } from '../evaluation/answers.ts';
import { type QueriedRows, QueryRun } from '../evaluation/query-run.ts';
import type { Supervised } from '../evaluation/supervised.ts';
import { FairShare } from '../evaluation/time/fair-share.ts';
import { SharedQuery } from '../evaluation/time/owner.ts';
import { type Call, type LiveRequest, requesterOf } from '../operations.ts';
import { exceeded } from '../transactions/limits.ts';
import { LiveProgress } from './progress.ts';
import { keyOf, ownKeyOf, toLatin1 } from './query-key.ts';
import { isSameReadSet, NO_READS, type ReadSet, RecordingView } from './read-set.ts';
import { Readers } from './readers.ts';

/** The manual's page on live queries states these two limits. */
const MAX_SUBSCRIBERS = 50_000;
const MAX_INPUT_BYTES = 4096;
/**
 * Queries that read the time run again when it has advanced by this many ms. That is just under the
 * one-second interval of the entries that advance it.
 */
const TIME_STEP = 900;
const WORK_OF_RUN = 10;

const TOO_MANY = encodeAnswer(
  reject(
    'TOO_MANY_LIVE_QUERIES',
    `this member has reached its limit of ${formatCount(MAX_SUBSCRIBERS)} live queries. End some of them, or connect to another member`,
  ),
);
const TOO_LARGE = encodeAnswer(
  exceeded(
    `the input of this live query is larger than the limit of ${formatBytes(MAX_INPUT_BYTES)}`,
  ),
);
/**
 * This replaces a refused request, which then neither waits for a log index nor holds its input.
 */
const REFUSED: LiveRequest = { call: [''], after: 0 };

export type Notify = (index: number, answer: Answer) => void;

interface Subscriber {
  readonly request: LiveRequest;
  readonly caller: string;
  readonly notify: Notify;
  query: Query | null;
  /** The hash of the last result that was sent to this subscriber. */
  hi: number;
  lo: number;
  /** The index at which that result was last computed, or -1 if the query has no result. */
  index: number;
}

export interface Subscription {
  cancel(): void;
  /** Whether the subscriber has the result for this index, or for a later one. */
  isCurrent(index: number): boolean;
}

interface Query {
  key: string;
  readonly subscribers: Set<Subscriber>;
  reads: ReadSet;
}

interface Run {
  readonly query: Query;
  readonly first: Subscriber;
  readonly view: RecordingView;
  readonly run: QueryRun;
}

const hash = new Hash64();

export class LiveQueries implements Port {
  size = 0;
  readonly progress = new LiveProgress(() => this.#supervised.supervisor.wake());
  readonly #supervised: Supervised;
  readonly #rows: () => QueriedRows;
  readonly #queries = new Map<string, Query>();
  readonly #readers = new Readers<Query>();
  /** The queries that must run again, oldest first. */
  readonly #outdated = new Set<Query>();
  readonly #timed = new Set<Query>();
  readonly #share = new FairShare();
  #timedAt = 0;
  /**
   * New subscribers wait here until this member has applied the log index that they ask for.
   * `#waitingFor` is the lowest such index.
   */
  readonly #waiting = new Map<Subscriber, Answer | null>();
  #waitingFor = Infinity;

  constructor(supervised: Supervised, rows: () => QueriedRows) {
    this.#supervised = supervised;
    this.#rows = rows;
  }

  get readsTime(): boolean {
    return this.#timed.size > 0;
  }

  /**
   * Returns the refusal for a new subscriber with this request, or null if it is accepted. Access is
   * checked here, since an accepted subscriber may get the result of another subscriber's run.
   */
  refusalOf(request: Call): Answer | null {
    const [name, input] = request.call;
    if (name.length + (input?.length ?? 0) > MAX_INPUT_BYTES) return TOO_LARGE;
    const { spec } = this.#supervised.executor;
    const forbidden = refusalOfCall(spec, 'queries', name, requesterOf(request));
    if (forbidden !== null) return encodeAnswer(forbidden);
    return this.size >= MAX_SUBSCRIBERS ? TOO_MANY : null;
  }

  /** `notify` is called from `run` only. */
  subscribe(given: LiveRequest, notify: Notify): Subscription {
    const refusal = this.refusalOf(given);
    const request = refusal === null ? given : REFUSED;
    const subscriber: Subscriber = {
      request,
      caller: toLatin1(request.caller),
      notify,
      query: null,
      hi: NaN,
      lo: NaN,
      index: -1,
    };
    this.size += 1;
    this.#waiting.set(subscriber, refusal);
    this.#waitingFor = Math.min(this.#waitingFor, request.after);
    this.#supervised.supervisor.wake();
    return {
      cancel: () => {
        if (this.#waiting.delete(subscriber) || this.#leave(subscriber)) this.size -= 1;
      },
      isCurrent: (index) =>
        subscriber.query !== null &&
        subscriber.index >= 0 &&
        (subscriber.index >= index || !this.#outdated.has(subscriber.query)),
    };
  }

  noteWrite(name: string): void {
    if (this.#readers.size > 0) this.#readers.collect(name, this.#outdated);
  }

  noteDate(date: number): void {
    if (date - this.#timedAt < TIME_STEP) return;
    this.#timedAt = date;
    for (const query of this.#timed) this.#outdated.add(query);
  }

  isDue(index: number): boolean {
    return this.#outdated.size > 0 || Math.min(this.#waitingFor, this.progress.dueAt) <= index;
  }

  run(index: number, budget = Infinity): number {
    const { now } = this.#supervised.supervisor;
    const began = now();
    if (this.#waitingFor <= index) this.#admit(index);
    const hasWork = this.#outdated.size > 0;
    this.progress.around(index, () => hasWork && this.#runOutdated(index, budget, began));
    return hasWork ? now() - began : 0;
  }

  #runOutdated(index: number, budget: number, began: number): void {
    const { executor } = this.#supervised;
    const rows = this.#rows();
    const runs: Run[] = [];
    const timeout = this.#supervised.runJob(budget, this.#share, (job) => {
      let work = 0;
      for (const query of this.#share.inOrder(this.#outdated, payerOf, began)) {
        const [first] = query.subscribers;
        const run = new QueryRun(executor.spec, first!.request, rows.date);
        const view = new RecordingView(rows.view);
        runs.push({ query, first: first!, view, run });
        run.result = job.run(
          run.task,
          () => executor.run(run.task, { ...rows, view }),
          payerOf(query),
        );
        const { rowsRead, answer } = run.result.outcome;
        work += WORK_OF_RUN + rowsRead + query.subscribers.size * workToSend(answer);
        if (work >= executor.tuning.liveWork || !job.hasBudget) return;
      }
    });

    for (const one of runs) {
      one.run.result ??= timeout;
      this.#publish(one, index);
    }
  }

  #admit(index: number): void {
    this.#waitingFor = Infinity;
    for (const [subscriber, refusal] of this.#waiting) {
      const { after } = subscriber.request;
      if (after > index) {
        this.#waitingFor = Math.min(this.#waitingFor, after);
        continue;
      }
      this.#waiting.delete(subscriber);
      if (refusal === null) {
        const own = ownKeyOf(subscriber.request);
        this.#join(subscriber, this.#queries.has(own) ? own : keyOf(subscriber.request.call));
      } else {
        this.size -= 1;
        subscriber.notify(index, refusal);
      }
    }
  }

  #publish({ query, first, view, run }: Run, index: number): void {
    const { outcome, milliseconds } = run.result!;
    const { failure } = outcome;
    const { liveReads, allLiveReads, fewLiveReads, liveWork } = this.#supervised.executor.tuning;
    // A query that can be retried immediately stays outdated. If it must wait, its subscribers get
    // TRY_AGAIN below.
    if (failure?.kind === 'postponed' && failure.thrown.delay === 0) return;
    if (query.subscribers.size === 0) return;
    this.#outdated.delete(query);
    const maxReads = this.#readers.size < allLiveReads ? liveReads : fewLiveReads;
    this.#setReads(query, view.readSet(maxReads));
    if (run.readsTime) this.#timed.add(query);
    else this.#timed.delete(query);
    if (run.readsCaller) this.#restrictToCaller(query, first);
    // The query has read the catalog, so it runs again when the index is marked as built.
    if (failure?.kind === 'index not built') {
      for (const subscriber of query.subscribers) subscriber.index = -1;
      return;
    }

    this.#supervised.report(run.task, outcome, milliseconds);
    const answer = answerOf(outcome);
    const { hi, lo } = hash
      .reset()
      .bytes(answer[0])
      .text(answer[1] ?? '');
    let work = 0;
    for (const subscriber of query.subscribers) {
      if (subscriber.hi === hi && subscriber.lo === lo) {
        subscriber.index = index;
        continue;
      }
      if (work >= liveWork) {
        this.#outdated.add(query);
        return;
      }
      work += workToSend(answer);
      // A notified subscriber moves to the end, so that a changing result starves no subscriber.
      query.subscribers.delete(subscriber);
      query.subscribers.add(subscriber);
      subscriber.hi = hi;
      subscriber.lo = lo;
      subscriber.index = index;
      subscriber.notify(index, answer);
    }
  }

  /**
   * Restricts a shared query to the caller of `first`, and moves the other subscribers to their own
   * callers' queries. If that caller already has such a query, all subscribers move.
   */
  #restrictToCaller(query: Query, first: Subscriber): void {
    const key = ownKeyOf(first.request);
    if (query.key === key) return;
    const isKept = !this.#queries.has(key);
    if (isKept) {
      this.#queries.delete(query.key);
      this.#queries.set(key, query);
      query.key = key;
    }
    for (const subscriber of query.subscribers) {
      if (isKept && subscriber.caller === first.caller) continue;
      this.#leave(subscriber);
      this.#join(subscriber, ownKeyOf(subscriber.request));
    }
  }

  #join(subscriber: Subscriber, key: string): void {
    const query = this.#queries.get(key) ?? { key, subscribers: new Set(), reads: NO_READS };
    this.#queries.set(key, query);
    query.subscribers.add(subscriber);
    subscriber.query = query;
    this.#outdated.add(query);
  }

  #leave(subscriber: Subscriber): boolean {
    const { query } = subscriber;
    if (query === null) return false;
    subscriber.query = null;
    query.subscribers.delete(subscriber);
    if (query.subscribers.size > 0) return true;
    this.#setReads(query, NO_READS);
    this.#queries.delete(query.key);
    this.#outdated.delete(query);
    this.#timed.delete(query);
    return true;
  }

  #setReads(query: Query, reads: ReadSet): void {
    if (isSameReadSet(query.reads, reads)) return;
    this.#readers.delete(query, query.reads);
    this.#readers.add(query, reads);
    query.reads = reads;
  }
}

const workToSend = (answer: Answer | null): number => 1 + ((answer?.[0].length ?? 0) >> 10);

function payerOf({ key, subscribers }: Query): unknown {
  const [first] = subscribers;
  for (const { caller } of subscribers) if (caller !== first!.caller) return new SharedQuery(key);
  return first!.request;
}
