/**
 * While this member is the leader, it starts the committed effects that are due, and proposes the
 * outcome of each run. A run counts as active until its outcome is applied, so one leader does not
 * run an effect twice concurrently. Once a run has returned, only the delivery of its result is
 * retried. A new leader may repeat the run, which is why effects run at least once.
 */
import type { Supervisor } from '#replica';
import { formatBytes } from '../../format-limit.ts';
import { encodeRequest, retryDelayOf } from '../../protocol.ts';
import type { Spec } from '../../spec.ts';
import { decodeWritten } from '../../values/cbor.ts';
import {
  arePaused,
  concernsEffects,
  type EffectRow,
  effectsIn,
  inOrderOfDue,
  keyOfEffectRow,
  waitingNames,
} from '../built-in/effects.ts';
import { reading } from '../built-in/tables.ts';
import { describeThrown } from '../evaluation/answers.ts';
import { shortened } from '../evaluation/bookkeeping.ts';
import { errorOf } from '../evaluation/supervised.ts';
import type { RowView } from '../rows/layout.ts';
import { type Delivery, KeptResults } from './kept-results.ts';
import { type Ending, Performer, type Run } from './performer.ts';

/** A result whose proposal has failed is proposed again after this many ms. */
const PROPOSE_AGAIN = 100;
/** While a name has too many kept results, its backlog is searched for them this often, in ms. */
const SEARCH_INTERVAL = 1000;
const MAX_RESULT_BYTES = 1 << 20;

interface Started {
  readonly name: string;
  /** The outcome of the run, while it waits to be proposed again. */
  unsent: Delivery | null;
  /** Whether `run` has returned, so that it must not be called again. */
  hasReturned: boolean;
  /** Whether the effect's row has been deleted. */
  isGone: boolean;
}

export class EffectRunner {
  /** The simulator replaces this with a function that picks a random outcome. */
  perform: (run: Run, done: (ending: Ending) => void) => void;
  /** The date from which `start` has something to do. */
  dueAt = -Infinity;
  readonly #spec: () => Spec;
  readonly #supervisor: () => Supervisor;
  readonly #performer: Performer;
  readonly #started = new Map<string, Started>();
  readonly #kept = new KeptResults();
  #areRowsReplaced = false;
  /** For each name with too many kept results, the date of its next search. */
  readonly #searchAt = new Map<string, number>();
  /** The date of the last `start`. */
  #date = 0;

  constructor(spec: () => Spec, supervisor: () => Supervisor) {
    this.#spec = spec;
    this.#supervisor = supervisor;
    this.#performer = new Performer(spec, supervisor);
    this.perform = (run, done) => this.#performer.perform(run, done);
  }

  /** Call this for each row that an applied entry writes or deletes. */
  noteWrite(name: string, isDeleted: boolean): void {
    if (!concernsEffects(name)) return;
    this.dueAt = -Infinity;
    const key = isDeleted && this.#started.size + this.#kept.size > 0 ? keyOfEffectRow(name) : null;
    if (key !== null) this.#forget(key);
  }

  /** Drops the result of an effect whose row is gone, and any result that is still to come. */
  #forget(key: string): void {
    this.#kept.delete(key);
    const started = this.#started.get(key);
    if (started !== undefined) started.isGone = true;
  }

  /** Call this when a snapshot replaces all rows. */
  noteNewRows(): void {
    this.dueAt = -Infinity;
    this.#areRowsReplaced = true;
  }

  start(rows: RowView, date: number): void {
    this.#date = date;
    this.dueAt = Infinity;
    for (const [key, started] of [...this.#started])
      if (started.unsent) this.#propose(key, started, started.unsent);

    const transaction = reading(rows);
    if (this.#areRowsReplaced)
      for (const key of [...this.#kept.keys(), ...this.#started.keys()])
        if (!effectsIn(transaction).has(key)) this.#forget(key);
    this.#areRowsReplaced = false;
    if (arePaused(transaction)) return;
    for (const name of waitingNames(rows)) {
      // An effect that this version does not define is still started, so that its failure shows in
      // the status.
      let free = this.#spec().effects.get(name)?.concurrency ?? 1;
      for (const started of this.#started.values()) if (started.name === name) free -= 1;
      const isFull = this.#kept.isFull(name);
      if (isFull && !this.#takeSearch(name)) continue;

      for (const [key, dueAt] of free > 0 ? inOrderOfDue(rows, name) : []) {
        if (this.#started.has(key) || (isFull && this.#kept.get(key) === undefined)) continue;
        if (dueAt > date) this.dueAt = Math.min(this.dueAt, dueAt);
        else this.#attempt(key, effectsIn(transaction).get(key)!);
        if (dueAt > date || --free === 0) break;
      }
    }
  }

  /** Returns whether the next search of a backlog is due, and schedules the one after it. */
  #takeSearch(name: string): boolean {
    const isDue = this.#date >= (this.#searchAt.get(name) ?? -Infinity);
    if (isDue) this.#searchAt.set(name, this.#date + SEARCH_INTERVAL);
    this.dueAt = Math.min(this.dueAt, this.#searchAt.get(name)!);
    return isDue;
  }

  #attempt(key: string, row: EffectRow): void {
    const kept = this.#kept.get(key);
    const hasReturned = kept !== undefined;
    const started: Started = { name: row.name, unsent: null, hasReturned, isGone: false };
    this.#started.set(key, started);
    if (kept === undefined) this.#run(key, row, started);
    else this.#propose(key, started, withFailures(kept, row.failures));
  }

  #run(key: string, row: EffectRow, started: Started): void {
    const { name, input, computed } = row;
    const began = this.#supervisor().now();
    this.perform({ name, key, input: decodeWritten(input), computed }, (ending) => {
      started.hasReturned = 'result' in ending;
      const [command, failure] = this.#commandFor(key, row, ending);
      const report = {
        kind: 'effect',
        name,
        milliseconds: this.#supervisor().now() - began,
      } as const;
      this.#supervisor().onTransaction(
        failure === null
          ? { ...report, outcome: 'ok' }
          : { ...report, outcome: 'failed', error: errorOf(failure.thrown) },
      );
      this.#propose(key, started, command);
    });
  }

  #commandFor(
    key: string,
    row: EffectRow,
    ending: Ending,
  ): [Delivery, { readonly thrown: unknown } | null] {
    const onResult = this.#spec().effects.get(row.name)?.onResult;
    try {
      if ('thrown' in ending) throw ending.thrown;
      if (onResult === undefined) return [{ effect: key }, null];
      const call = encodeRequest(onResult, {
        input: decodeWritten(row.input),
        result: ending.result,
      });
      if (call[1]!.length > MAX_RESULT_BYTES)
        throw new RangeError(`its result has more than ${formatBytes(MAX_RESULT_BYTES)}`);
      return [{ call, effect: key, ...(row.computed && { computed: row.computed }) }, null];
    } catch (thrown) {
      return [
        { effect: key, failure: [row.failures, shortened(describeThrown(thrown))] },
        { thrown },
      ];
    }
  }

  /** No session is needed, since only the first result of an effect counts. */
  #propose(key: string, started: Started, command: Delivery): void {
    started.unsent = null;
    this.#supervisor().propose(command, (answer) => {
      const delay = answer === undefined ? PROPOSE_AGAIN : retryDelayOf(answer);
      if (delay === undefined) this.#started.delete(key);
      else started.unsent = command;
      if (delay === undefined && started.hasReturned && !started.isGone)
        this.#kept.set(key, started.name, command);
      this.dueAt = Math.min(this.dueAt, delay === undefined ? -Infinity : this.#date + delay);
    });
  }

  /** Aborts the running effects without reporting their outcomes. */
  stop(): void {
    this.#performer.stop();
  }
}

/** A failure counts only if it names the current number of failures. */
const withFailures = (delivery: Delivery, failures: number): Delivery =>
  'failure' in delivery && delivery.failure !== undefined
    ? { ...delivery, failure: [failures, delivery.failure[1]] }
    : delivery;
