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
  decodeDueEntry,
  dueEntryOf,
  type EffectRow,
  effectsIn,
  isDueEntry,
  keyOfEffectRow,
  type Owner,
  waitingNames,
} from '../built-in/effects.ts';
import { reading } from '../built-in/tables.ts';
import { describeThrown } from '../evaluation/answers.ts';
import { shortened } from '../evaluation/bookkeeping.ts';
import { errorOf } from '../evaluation/supervised.ts';
import type { RowView } from '../rows/layout.ts';
import type { Transaction } from '../transactions/transaction.ts';
import { DueEffects } from './due-effects.ts';
import { type Delivery, KeptResults } from './kept-results.ts';
import { type Ending, Performer, type Run } from './performer.ts';

/** A result whose proposal has failed is proposed again after this many ms. */
const PROPOSE_AGAIN = 100;
/** At most this many outcomes of one name are on their way without a run. */
const MAX_DELIVERIES = 64;
const MAX_RESULT_BYTES = 1 << 20;

interface Started {
  readonly name: string;
  readonly owner: Owner;
  /** Whether it counts towards the effect's concurrency. A mere delivery does not. */
  readonly hasSlot: boolean;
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
  readonly #due = new Map<string, DueEffects>();
  /** The effects that have left `#started` since the last `start`. */
  #ended: (readonly [key: string, started: Started])[] = [];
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
    if (this.#due.size > 0 && isDueEntry(name)) {
      const due = this.#due.get(decodeDueEntry(name).name);
      if (isDeleted) due?.delete(name);
      else due?.add(name);
    }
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
    this.#due.clear();
    this.#ended = [];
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

    const loaded: string[] = [];
    for (const name of waitingNames(rows)) {
      const unreadAt = this.#dueOf(name).load(rows, date);
      this.dueAt = Math.min(this.dueAt, unreadAt);
      // The first part of a backlog may have a single owner, who would get all slots.
      if (unreadAt > date) loaded.push(name);
    }
    // This follows the loading, so that an owner whose attempt has ended lines up behind the others.
    for (const [key, { name, owner, hasSlot }] of this.#ended.splice(0)) {
      const [due, row] = [this.#due.get(name), effectsIn(transaction).get(key)];
      if (hasSlot) due?.turns.countRunning(owner, -1);
      if (row === undefined) continue;
      // The effect may have lined up for a run before its result was kept.
      const entry = dueEntryOf(key, row);
      due?.delete(entry);
      due?.add(entry);
    }
    for (const name of loaded) this.#startDue(name, transaction);
  }

  #dueOf(name: string): DueEffects {
    let due = this.#due.get(name);
    if (due !== undefined) return due;
    due = new DueEffects(name, (key) => this.#kept.get(key) !== undefined);
    this.#due.set(name, due);
    for (const [, started] of [...this.#started, ...this.#ended])
      if (started.name === name && started.hasSlot) due.turns.countRunning(started.owner, 1);
    return due;
  }

  #startDue(name: string, transaction: Transaction): void {
    const { turns, deliveries } = this.#dueOf(name);
    // An effect that this version does not define is still started, so that its failure shows in
    // the status.
    let free = this.#spec().effects.get(name)?.concurrency ?? 1;
    let freeDeliveries = MAX_DELIVERIES;
    for (const started of this.#started.values()) {
      if (started.name !== name) continue;
      if (started.hasSlot) free -= 1;
      else freeDeliveries -= 1;
    }

    const startSome = (count: number, next: () => string | undefined): void => {
      for (let left = count; left > 0;) {
        const entry = next();
        if (entry === undefined) return;
        const { key, owner } = decodeDueEntry(entry);
        // An effect that is active lines up again when it ends.
        if (this.#started.has(key)) continue;
        this.#attempt(key, owner, effectsIn(transaction).get(key)!);
        left -= 1;
      }
    };
    startSome(freeDeliveries, () => deliveries.shift());
    if (!this.#kept.isFull(name)) startSome(free, () => turns.take());
  }

  #attempt(key: string, owner: Owner, row: EffectRow): void {
    const { name } = row;
    const kept = this.#kept.get(key);
    const hasSlot = kept === undefined;
    const started = { name, owner, hasSlot, unsent: null, hasReturned: !hasSlot, isGone: false };
    this.#started.set(key, started);
    if (hasSlot) this.#dueOf(name).turns.countRunning(owner, 1);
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
      if (delay === undefined) this.#end(key, started);
      else started.unsent = command;
      if (delay === undefined && started.hasReturned && !started.isGone)
        this.#kept.set(key, started.name, command);
      this.dueAt = Math.min(this.dueAt, delay === undefined ? -Infinity : this.#date + delay);
    });
  }

  #end(key: string, started: Started): void {
    this.#started.delete(key);
    this.#ended.push([key, started]);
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
