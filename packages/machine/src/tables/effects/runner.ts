/**
 * While this member is the leader, it starts the committed effects that are due, and proposes the
 * outcome of each run. A run counts as active until its outcome is applied, so one leader does not
 * run an effect twice concurrently. Once a run has returned, only the delivery of its result is
 * retried. A new leader may repeat the run, which is why effects run at least once.
 *
 * An effect that can be abandoned takes one more step: the log must grant each attempt before it
 * starts (built-in/abandonment.ts).
 */
import type { Supervisor } from '../../../../replica/src/index.ts';
import { decodeAnswer, retryDelayOf } from '../../protocol.ts';
import type { Spec } from '../../spec.ts';
import { decodeWritten } from '../../values/cbor.ts';
import { abandonmentOf, inOrderOfExpiry, isPastBound } from '../built-in/abandonment.ts';
import {
  concernsEffects,
  decodeDueEntry,
  dueEntryOf,
  type EffectRow,
  effectsIn,
  failuresOf,
  isDueEntry,
  keyOfEffectRow,
  type Owner,
  waitingNames,
} from '../built-in/effects.ts';
import { arePaused } from '../built-in/pause.ts';
import { reading } from '../built-in/tables.ts';
import { errorOf } from '../evaluation/supervised.ts';
import type { HeldWork } from '../evaluation/time/held-work.ts';
import type { EffectProgress } from '../operations.ts';
import type { RowView } from '../rows/layout.ts';
import type { Transaction } from '../transactions/transaction.ts';
import {
  abandonmentDelivery,
  type Delivery,
  failureDelivery,
  isFailure,
  repeated,
  resultDelivery,
} from './deliveries.ts';
import { DueEffects } from './due-effects.ts';
import { KeptResults } from './kept-results.ts';
import { type Abort, type Ending, Performer, type Run } from './performer.ts';
import { SetAside } from './set-aside.ts';

/** A result whose proposal has failed is proposed again after this many ms. */
const PROPOSE_AGAIN = 100;
/** At most this many expiries, and outcomes of one name that need no run, are on their way. */
const MAX_DELIVERIES = 64;

interface Started {
  readonly name: string;
  readonly owner: Owner;
  /** Whether it counts towards the effect's concurrency. A mere delivery does not. */
  readonly hasSlot: boolean;
  /** The request for the attempt or its outcome, while that waits to be proposed again. */
  unsent: Delivery | EffectProgress | null;
  /** The number of an attempt that the log has granted, until it starts. */
  granted?: number | undefined;
  /** This is set while an attempt of an effect that can be abandoned is running. */
  abort?: Abort | undefined;
  /** Whether `run` has returned, so that it must not be called again. */
  hasReturned: boolean;
  /** Whether the effect's row has been deleted. */
  isGone: boolean;
}

export class EffectRunner {
  /** The simulator replaces this with a function that picks a random outcome. */
  perform: (run: Run, done: (ending: Ending) => void) => Abort;
  /** The date from which `start` has something to do. */
  dueAt = -Infinity;
  readonly #spec: () => Spec;
  readonly #supervisor: () => Supervisor;
  readonly #performer: Performer;
  readonly #setAside: SetAside;
  readonly #started = new Map<string, Started>();
  readonly #kept = new KeptResults();
  #areRowsReplaced = false;
  readonly #due = new Map<string, DueEffects>();
  /** The effects that have left `#started` since the last `start`. */
  #ended: (readonly [key: string, started: Started])[] = [];
  /** The effects whose expiry has been proposed. */
  readonly #expiring = new Set<string>();
  #isHeld = false;
  /** The date of the last `start`. */
  #date = 0;

  constructor(spec: () => Spec, supervisor: () => Supervisor, held: HeldWork) {
    this.#setAside = new SetAside(held, supervisor);
    this.#spec = spec;
    this.#supervisor = supervisor;
    this.#performer = new Performer(spec, supervisor);
    this.perform = (run, done) => this.#performer.perform(run, done);
  }

  /** Call this for each row that an applied entry writes or deletes. */
  noteWrite(name: string, isDeleted: boolean): void {
    if (!concernsEffects(name)) return;
    this.dueAt = -Infinity;
    if (this.#due.size + this.#started.size > 0 && isDueEntry(name))
      this.#noteEntry(name, isDeleted);
    const key = isDeleted && this.#started.size + this.#kept.size > 0 ? keyOfEffectRow(name) : null;
    if (key !== null) this.#forget(key);
  }

  #noteEntry(entry: string, isDeleted: boolean): void {
    const { key, name, isAbandoned } = decodeDueEntry(entry);
    if (isDeleted) this.#due.get(name)?.delete(entry);
    else this.#due.get(name)?.add(entry);
    if (isAbandoned) this.#abort(key);
  }

  /** An attempt that has already returned is not affected, so its result wins. */
  #abort(key: string): void {
    const started = this.#started.get(key);
    if (started?.abort === undefined) return;
    started.abort('the effect was abandoned');
    this.#end(key, started);
  }

  /** Drops the result of an effect whose row is gone, and any result that is still to come. */
  #forget(key: string): void {
    const holder = this.#kept.delete(key);
    if (holder !== undefined) this.#due.get(holder.name)?.turns.reconsider(holder.owner);
    const started = this.#started.get(key);
    if (started !== undefined) started.isGone = true;
    this.#abort(key);
  }

  /** Call this when a snapshot replaces all rows. */
  noteNewRows(): void {
    this.dueAt = -Infinity;
    this.#areRowsReplaced = true;
    this.#due.clear();
    this.#ended = [];
  }

  /** See `Effects.hold`. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
    this.dueAt = -Infinity;
  }

  get areRunning(): boolean {
    for (const { isGone } of this.#started.values()) if (!isGone) return true;
    return false;
  }

  start(rows: RowView, date: number): void {
    this.#date = date;
    this.dueAt = Infinity;
    for (const [key, started] of [...this.#started])
      if (started.unsent) this.#propose(key, started, started.unsent);

    const transaction = reading(rows);
    if (this.#areRowsReplaced)
      for (const key of [...this.#kept.keys(), ...this.#started.keys()]) {
        const row = effectsIn(transaction).get(key);
        if (row === undefined) this.#forget(key);
        else if (row.abandoned !== undefined) this.#abort(key);
      }
    this.#areRowsReplaced = false;
    if (this.#isHeld) this.#giveBackGranted();
    if (arePaused(transaction)) return;
    this.#proposeExpiries(rows);
    if (this.#isHeld) return;
    this.#runGranted(transaction);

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
    for (const [key, { name }] of this.#setAside.release(date)) {
      const row = effectsIn(transaction).get(key);
      if (row !== undefined) this.#due.get(name)?.add(dueEntryOf(key, row));
    }
    for (const name of loaded) this.#startDue(name, transaction);
    this.dueAt = Math.min(this.dueAt, this.#setAside.dueAt);
  }

  #proposeExpiries(rows: RowView): void {
    for (const [key, expiresAt] of this.#expiring.size < MAX_DELIVERIES
      ? inOrderOfExpiry(rows)
      : []) {
      if (expiresAt > this.#date) this.dueAt = Math.min(this.dueAt, expiresAt);
      if (expiresAt > this.#date || this.#expiring.size >= MAX_DELIVERIES) return;
      if (this.#expiring.has(key)) continue;
      this.#expiring.add(key);
      this.#send({ effect: key, expire: true }, () => this.#expiring.delete(key));
    }
  }

  /** After an unknown outcome this is not repeated, since it could hit the next leader's attempt. */
  #giveBackGranted(): void {
    for (const [key, started] of this.#started) {
      const { granted } = started;
      if (granted === undefined) continue;
      started.granted = undefined;
      this.#send({ effect: key, begin: 0, giveBack: granted }, (_, hasNotRun) => {
        if (hasNotRun) started.granted = granted;
        else this.#end(key, started);
      });
    }
  }

  /** The effect may have been abandoned since the grant, or another leader may have gone on. */
  #runGranted(transaction: Transaction): void {
    for (const [key, started] of this.#started) {
      const { granted } = started;
      if (granted === undefined) continue;
      started.granted = undefined;
      const row = effectsIn(transaction).get(key);
      const mayRun =
        row?.attempts === granted && !row.abandoned && this.#date < (row.expiresAt ?? Infinity);
      const kept = this.#kept.get(key);
      if (!mayRun) this.#end(key, started);
      else if (kept === undefined) this.#run(key, row, started);
      else this.#propose(key, started, repeated(kept, row));
    }
  }

  #dueOf(name: string): DueEffects {
    let due = this.#due.get(name);
    if (due !== undefined) return due;
    const perOwner = this.#spec().effects.get(name)?.concurrencyPerOwner ?? 1;
    due = new DueEffects(name, perOwner, this.#kept);
    this.#due.set(name, due);
    for (const [, started] of [...this.#started, ...this.#ended])
      if (started.name === name && started.hasSlot) due.turns.countRunning(started.owner, 1);
    return due;
  }

  #startDue(name: string, transaction: Transaction): void {
    const { turns, deliveries } = this.#dueOf(name);
    // An effect that this version does not define is still started, so that its failure shows in
    // the status.
    const { concurrency = 1, spareSlots = 0 } = this.#spec().effects.get(name) ?? {};
    let free = concurrency;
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
        if (this.#started.has(key) || this.#setAside.takes(key, name, this.#date)) continue;
        this.#attempt(key, owner, effectsIn(transaction).get(key)!);
        left -= 1;
      }
    };
    startSome(freeDeliveries, () => deliveries.shift());
    if (this.#kept.isFull(name)) return;
    startSome(free, () => turns.take());
    startSome(spareSlots + Math.min(free, 0), () =>
      turns.hasIdleOwner ? turns.take() : undefined,
    );
  }

  #attempt(key: string, owner: Owner, row: EffectRow): void {
    const { name, attempts, abandoned } = row;
    let kept = this.#kept.get(key);
    // A refused result wins over a cancellation, but not over a bound, nor if it could never be sent.
    if (abandoned && kept && (isFailure(kept) || isPastBound(row, this.#date))) kept = undefined;
    const hasReturned = kept !== undefined;
    const hasSlot = !hasReturned && !abandoned;
    const started: Started = { name, owner, hasSlot, unsent: null, hasReturned, isGone: false };
    this.#started.set(key, started);
    if (hasSlot) this.#dueOf(name).turns.countRunning(owner, 1);

    // The retries of a refused result use up the attempts, although `run` is not called again.
    const isCounted = attempts !== undefined && !abandoned;
    if (kept !== undefined && !isCounted) this.#propose(key, started, repeated(kept, row));
    else if (abandoned) {
      if (abandoned.reason !== 'cancelled')
        this.#supervisor().onAbandoned?.(name, { key, owner }, abandonmentOf(row)!.reason);
      this.#propose(key, started, abandonmentDelivery(this.#spec(), key, row));
    } else if (attempts === undefined) this.#run(key, row, started);
    else this.#propose(key, started, { effect: key, begin: attempts + 1 });
  }

  #run(key: string, row: EffectRow, started: Started): void {
    const { name, input, computed, attempts, maxAttempts = Infinity } = row;
    const attempt = attempts ?? failuresOf(row) + 1;
    const began = this.#supervisor().now();
    const run = { name, key, input: decodeWritten(input), computed, attempt };
    const abort = this.perform(run, (ending) => {
      started.abort = undefined;
      started.hasReturned = 'result' in ending;
      const [command, failure] = this.#commandFor(key, row, ending);
      const report = {
        kind: 'effect',
        name,
        milliseconds: this.#supervisor().now() - began,
      } as const;
      const isLastAttempt = attempt >= maxAttempts || 'isFinal' in command;
      const effect = { key, owner: started.owner, isLastAttempt };
      this.#supervisor().onTransaction(
        failure === null
          ? { ...report, outcome: 'ok' }
          : { ...report, outcome: 'failed', error: errorOf(failure.thrown), effect },
      );
      this.#propose(key, started, command);
    });
    if (attempts !== undefined) started.abort = abort;
  }

  #commandFor(
    key: string,
    row: EffectRow,
    ending: Ending,
  ): [Delivery, { readonly thrown: unknown } | null] {
    try {
      if ('thrown' in ending) throw ending.thrown;
      return [resultDelivery(this.#spec(), key, row, ending.result), null];
    } catch (thrown) {
      return [failureDelivery(key, row, thrown), { thrown }];
    }
  }

  #propose(key: string, started: Started, command: Delivery | EffectProgress): void {
    started.unsent = null;
    this.#send(command, (answer) => {
      if (answer === undefined) started.unsent = command;
      else if ('begin' in command && decodeAnswer(answer) === true) started.granted = command.begin;
      else {
        this.#end(key, started);
        if (started.hasReturned && !started.isGone && !('begin' in command))
          this.#kept.set(key, started, command);
      }
    });
  }

  /**
   * `done` gets undefined if the command must be sent again. No session is needed, since only the
   * first outcome of an effect counts.
   */
  #send(
    command: Delivery | EffectProgress,
    done: (answer: unknown, hasNotRun: boolean) => void,
  ): void {
    this.#supervisor().propose(command, (answer) => {
      const delay = answer === undefined ? PROPOSE_AGAIN : retryDelayOf(answer);
      done(delay === undefined ? answer : undefined, answer !== undefined && delay !== undefined);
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
