/**
 * The live queries of one member. A write marks those that have read its row, and they run again
 * after the entries of that turn. No result is kept, only its hash.
 *
 * Subscribers with the same request share one run, until that run reads `caller`. From then on the
 * query belongs to that caller, and the others get their own.
 */
import { Hash64 } from 'seedraft/codec';
import type { LiveQueries as Port } from 'seedraft/replica';
import { type Answer, encodeAnswer, type Request } from '../../protocol.ts';
import { reject } from '../../rejection.ts';
import { answerOf } from '../evaluation/answers.ts';
import { callTask } from '../evaluation/calls.ts';
import type { Outcome, Surroundings, Task } from '../evaluation/executor.ts';
import type { Supervised } from '../evaluation/supervised.ts';
import type { LiveRequest } from '../operations.ts';
import { exceeded } from '../transactions/limits.ts';
import { IndexNotBuilt } from '../transactions/table-rows.ts';
import { isSameReadSet, NO_READS, type ReadSet, RecordingView } from './read-set.ts';
import { Readers } from './readers.ts';

/** docs/live-queries.md states these. */
const MAX_SUBSCRIBERS = 50_000;
const MAX_INPUT_BYTES = 4096;
const MAX_READS = 1000;
/** Beyond this many reads of all queries, each keeps only a few. */
const MAX_ALL_READS = 300_000;
const FEW_READS = 8;
/** Less than the second between two entries that bring the time up to date, in ms. */
const TIME_STEP = 900;
/** In rows read and KiB sent. The rest waits for the next turn. */
const MAX_WORK = 5000;
const WORK_OF_RUN = 10;

const TOO_MANY = encodeAnswer(
  reject(
    'TOO_MANY_LIVE_QUERIES',
    'this member has 50,000 live queries. End some, or ask another member',
  ),
);
const TOO_LARGE = encodeAnswer(exceeded('the input of a live query has at most 4 KiB'));
/** A subscriber that is refused neither waits for an index, nor keeps its input in memory. */
const REFUSED: LiveRequest = { call: [''], after: 0 };

export type Notify = (index: number, answer: Answer) => void;

interface Subscriber {
  readonly request: LiveRequest;
  readonly caller: string;
  readonly notify: Notify;
  query: Query | null;
  /** The hash of the last result that it got. */
  hi: number;
  lo: number;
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
  readonly task: Task;
  readonly uses: { time: boolean; caller: boolean };
  outcome?: Outcome;
  milliseconds?: number;
}

export interface Rows extends Omit<Surroundings, 'maxBytes'> {
  readonly date: number;
}

const hash = new Hash64();

export class LiveQueries implements Port {
  size = 0;
  readonly #supervised: Supervised;
  readonly #rows: () => Rows;
  readonly #queries = new Map<string, Query>();
  readonly #readers = new Readers<Query>();
  /** In the order in which they are to run. */
  readonly #outdated = new Set<Query>();
  readonly #timed = new Set<Query>();
  #timedAt = 0;
  /** New subscribers, until this member has applied their index; and the lowest of those. */
  readonly #waiting = new Map<Subscriber, Answer | null>();
  #waitingFor = Infinity;

  constructor(supervised: Supervised, rows: () => Rows) {
    this.#supervised = supervised;
    this.#rows = rows;
  }

  get readsTime(): boolean {
    return this.#timed.size > 0;
  }

  /** Null if a further subscriber may follow this request. */
  refusalOf([name, input]: Request): Answer | null {
    if (name.length + (input?.length ?? 0) > MAX_INPUT_BYTES) return TOO_LARGE;
    return this.size >= MAX_SUBSCRIBERS ? TOO_MANY : null;
  }

  /** `notify` is called from `run` only. */
  subscribe(given: LiveRequest, notify: Notify): () => void {
    const refusal = this.refusalOf(given.call);
    const request = refusal === null ? given : REFUSED;
    const subscriber = {
      request,
      caller: textOf(request.caller),
      notify,
      query: null,
      hi: NaN,
      lo: NaN,
    };
    this.size += 1;
    this.#waiting.set(subscriber, refusal);
    this.#waitingFor = Math.min(this.#waitingFor, request.after);
    this.#supervised.supervisor.wake();
    return () => {
      if (this.#waiting.delete(subscriber) || this.#leave(subscriber)) this.size -= 1;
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
    return this.#outdated.size > 0 || this.#waitingFor <= index;
  }

  run(index: number): number {
    const { now } = this.#supervised.supervisor;
    const began = now();
    if (this.#waitingFor <= index) this.#admit(index);
    if (this.#outdated.size === 0) return 0;

    const rows = this.#rows();
    const runs: Run[] = [];
    const isInTime = this.#supervised.inTime(() => {
      let work = 0;
      for (const query of this.#outdated) {
        const run = this.#prepare(query, rows);
        runs.push(run);
        this.#execute(run, rows);
        const { rowsRead, answer } = run.outcome!;
        work += WORK_OF_RUN + rowsRead + query.subscribers.size * workToSend(answer);
        if (work >= MAX_WORK) return;
      }
    });
    // The one that was running may only have been the last of many.
    const last = runs.at(-1);
    if (!isInTime && last !== undefined)
      last.outcome ??= this.#supervised.alone(() => this.#execute(last, rows));

    for (const run of runs) this.#publish(run, index);
    return now() - began;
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
        const own = ownKeyOf(subscriber);
        this.#join(subscriber, this.#queries.has(own) ? own : keyOf(subscriber.request.call));
      } else {
        this.size -= 1;
        subscriber.notify(index, refusal);
      }
    }
  }

  #prepare(query: Query, { view, date }: Rows): Run {
    const [first] = query.subscribers;
    const uses = { time: false, caller: false };
    const task = callTask(this.#supervised.executor.spec, 'query', first!.request, {
      get time(): number {
        uses.time = true;
        return date;
      },
      onCallerRead() {
        uses.caller = true;
      },
    });
    return { query, first: first!, view: new RecordingView(view), task, uses };
  }

  #execute(run: Run, { changedIndexes }: Rows): Outcome {
    const { executor, supervisor } = this.#supervised;
    const began = supervisor.now();
    run.outcome = executor.run(run.task, { view: run.view, maxBytes: Infinity, changedIndexes });
    run.milliseconds = supervisor.now() - began;
    return run.outcome;
  }

  #publish(
    { query, first, view, task, uses, outcome, milliseconds = 0 }: Run,
    index: number,
  ): void {
    if (query.subscribers.size === 0) return;
    this.#outdated.delete(query);
    this.#setReads(query, view.readSet(this.#readers.size < MAX_ALL_READS ? MAX_READS : FEW_READS));
    if (uses.time) this.#timed.add(query);
    else this.#timed.delete(query);
    if (uses.caller) this.#keepOnly(query, first);
    // It has read the catalog, which changes once the index is built.
    if (outcome!.failure?.thrown instanceof IndexNotBuilt) return;

    this.#supervised.report(task, outcome!, milliseconds);
    const answer = answerOf(outcome!);
    const { hi, lo } = hash
      .reset()
      .bytes(answer[0])
      .text(answer[1] ?? '');
    let work = 0;
    for (const subscriber of query.subscribers) {
      if (subscriber.hi === hi && subscriber.lo === lo) continue;
      if (work >= MAX_WORK) {
        this.#outdated.add(query);
        return;
      }
      work += workToSend(answer);
      // Those who have waited come first next time, even if the result has changed again.
      query.subscribers.delete(subscriber);
      query.subscribers.add(subscriber);
      subscriber.hi = hi;
      subscriber.lo = lo;
      subscriber.notify(index, answer);
    }
  }

  /** Makes the query that of one caller. If the caller has one already, all subscribers move. */
  #keepOnly(query: Query, first: Subscriber): void {
    const key = ownKeyOf(first);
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
      this.#join(subscriber, ownKeyOf(subscriber));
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

const textOf = (bytes: Uint8Array | undefined): string =>
  bytes === undefined
    ? ''
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');

/** The lengths keep a client from spelling another caller's key with its name or input. */
const keyOf = ([name, input]: Request): string =>
  `${name.length} ${input?.length} ${name}${textOf(input)}`;

const ownKeyOf = ({ request, caller }: Subscriber): string => `${keyOf(request.call)} ${caller}`;
