/**
 * Runs a definition with tables without a cluster. It uses the production leader's evaluation on
 * rows in memory, with the checks of a simulated run. The clock advances and effects complete only
 * through explicit steps. The search, its shrinker, replays and unit tests all use it.
 *
 * Its methods must be called inside `withoutAmbient`, and throw MachineFailure when a check fails.
 */

import {
  type ClockReading,
  FIRST_DATE,
  firstExecution,
  TIMER_HORIZON,
} from '../../../../../sim/src/index.ts';
import {
  abandonmentOf,
  adviceOf,
  answerOf,
  BuiltInAnswer,
  CATALOG,
  callerOf,
  callTask,
  decodeKey,
  decodeWritten,
  EffectError,
  type EffectRow,
  encodeRequest,
  layoutOf,
  type Outcome,
  Overlay,
  RejectedError,
  Rejection,
  type RowView,
  type Task,
} from '../../../../machine/src/index.ts';
import { PRODUCTION } from '../../../../replica/src/index.ts';
import { cancelledBy } from '../tables/abandonment.ts';
import { decodeRow, type Written, writtenOver } from '../tables/changes.ts';
import { Judge } from '../tables/judge.ts';
import { clocksAt, type Seed, withReading } from '../tables/seeded.ts';
import { SortedRows } from '../tables/sorted-rows.ts';
import { countTask, isBuiltIn, isDeferred, named, taskText } from '../tables/tasks.ts';
import { timerRunOf } from '../tables/timeline.ts';
import { type Conditions, NO_CONDITIONS, type Version } from '../tables/version.ts';
import { showEffect } from '../view.ts';
import { ModelState } from './model-state.ts';
import { type OnRead, WatchedRows } from './rows.ts';
import { type Session, tableOfName } from './session.ts';
import type { CallStep, EffectStep, RunnerStep, Taken, WaitingEffect, WaitStep } from './steps.ts';

/** What a step checks besides exceptions, rules and the model. */
export interface Checks {
  /** If false, invariants are deferred to the next step that sets it, or to `checkInvariants`. */
  readonly invariants: boolean;
  /** Runs each handler twice, and computes the indexes again, which finds module state. */
  readonly repeats: boolean;
}

export const ALL_CHECKS: Checks = { invariants: true, repeats: true };

const EFFECTS = layoutOf('$effects').rows;
/** After this many runs in one step, due timers are deferred to the next, as on a leader. */
const MAX_TIMER_RUNS = 2000;
/** Further timer runs in a step share one check of the invariants, which may scan whole tables. */
const CHECKED_TIMER_RUNS = 20;
/** One call of a model costs about this many operations, besides decoding its state. */
const COST_OF_MODEL = 2;
const REPEAT =
  'its run threw after it had reached the external system, and the leader ran it again';

const operationOf = (task: Task, version: Version) => (): string => named(taskText(task), version);

export class Runner {
  readonly session: Session;
  readonly rows: SortedRows;
  version: Version;
  time = FIRST_DATE;
  /** The date at which a timer is due next. */
  dueAt = -Infinity;
  /** The default seed of the next step. */
  seed = 0;
  /** The waiting effects, in the order in which they were emitted. */
  waiting: readonly WaitingEffect[] = [];
  last!: Taken;
  readonly #judge: Judge;
  #model: ModelState | null;
  /**
   * The tables written since the invariants were last checked, and the operation that wrote last.
   */
  #changed: Set<string>;
  #operation = (): string => named('state()', this.version);
  #checks: Checks = { invariants: true, repeats: false };
  #changedIndexes = NO_CONDITIONS.changedIndexes;
  #timerRuns = 0;
  /** Handlers read the rows through this view. */
  #view!: RowView;
  #isReadingDeadline = false;
  /** The clock values, including skew, that each task of the current step has read. */
  #readings: Map<Task, ClockReading> | undefined;

  /** Copies another runner, or creates an empty one for a version, which then needs `start`. */
  constructor(session: Session, from: Version | Runner) {
    const other = from instanceof Runner ? from : undefined;
    const { application, parts, reads } = session;
    this.session = session;
    this.version = from instanceof Runner ? from.version : from;
    this.rows = new SortedRows(reads, other?.rows);
    this.#judge = new Judge(parts, other ? other.#judge : undefined);
    this.#changed = new Set(other ? other.#changed : []);
    this.#model = application.config.model === undefined ? null : new ModelState(application);
    if (other === undefined) return;
    this.#model = other.#model;
    this.time = other.time;
    this.dueAt = other.dueAt;
    this.seed = other.seed;
    this.waiting = other.waiting;
  }

  /** Writes the initial rows, and runs the timers that are due. */
  start(checks: Checks): Taken {
    this.#begin({ wait: 0 }, checks);
    this.#judge.start(this.version, () => this.session.leader(this.version));
    return this.#finish();
  }

  /** `onRead` gets the reads of the step's handlers. Completing an unknown effect does nothing. */
  take(step: RunnerStep, checks: Checks, onRead?: OnRead): Taken {
    this.#begin(step, checks);
    if (onRead !== undefined)
      this.#view = new WatchedRows(this.rows, (name, found) => {
        if (!this.#isReadingDeadline) onRead(name, found);
      });
    firstExecution(() => {
      if ('f' in step) this.#call(step);
      else if ('effect' in step && step.abandons) this.#abandon(step);
      else if ('effect' in step) this.#endRun(step);
      else if ('upgrade' in step) this.#upgrade();
      else this.#wait(this.endOfWait(step) - this.time);
    });
    return this.#finish();
  }

  /** The ms until the next timer is due, or 0 if no timer is set. */
  get untilTimer(): number {
    return this.dueAt === Infinity ? 0 : Math.max(0, Math.ceil(this.dueAt - this.time));
  }

  endOfWait({ wait, afterTimer }: WaitStep): number {
    return this.time + wait + (afterTimer ? this.untilTimer : 0);
  }

  /** A deadline beyond the horizon most likely means "never", so no step may wait for it. */
  mayWait(step: WaitStep): boolean {
    return this.endOfWait(step) <= FIRST_DATE + TIMER_HORIZON;
  }

  /** The stored rows as a plain state, for display and for generating inputs. */
  get state(): object {
    return this.#judge.stateOf(this.rows);
  }

  /** Changes rows without a handler. It throws what `change` or a table throws. */
  write(change: (state: object) => unknown, checks: Checks): unknown {
    this.#begin({ wait: 0 }, checks);
    const task: Task = {
      kind: 'timer',
      name: '',
      time: this.time,
      mode: 'write',
      run: (state) => change(state),
    };
    const outcome = this.version.run(task, this.rows, this.#conditions([this.last.seed, -1]));
    const thrown = outcome.failure?.thrown;
    if (outcome.failure !== null)
      throw thrown instanceof Rejection ? new RejectedError('write()', thrown) : thrown;
    // The model is switched off, since it has not seen these writes.
    this.#model = null;
    this.#put(writtenOver(this.rows, outcome.writes));
    this.#operation = () => 'write()';
    this.dueAt = -Infinity;
    this.#finish();
    return outcome.returned;
  }

  checkInvariants(): void {
    const changed = this.#changed;
    if (changed.size === 0) return;
    this.#changed = new Set();
    // Every invariant reads the catalog, so this makes all of them run.
    if (this.session.parts.current.inspectsClock) changed.add(CATALOG);
    const { session, rows } = this;
    this.#judge.checkState(this.version, rows, this.time, this.#operation, (invariant) =>
      session.rowsFor(invariant, rows, changed),
    );
  }

  #begin(step: RunnerStep, checks: Checks): void {
    const { time, dueAt, waiting } = this;
    const seed = step.seed ?? this.seed;
    this.last = {
      step,
      seed,
      time,
      dueAt,
      waiting,
      transactions: [],
      emitted: [],
      abandoned: [],
      waited: 0,
      answer: null,
    };
    this.seed = seed + 1;
    this.#checks = checks;
    this.#view = this.rows;
    this.#isReadingDeadline = false;
    this.#timerRuns = 0;
    this.#readings = undefined;
  }

  #finish(): Taken {
    const mayGoOn = (): boolean => this.#timerRuns < MAX_TIMER_RUNS || this.#judge.hasStuckTimer;
    while (this.dueAt <= this.time && mayGoOn()) if (!this.#commit([])) break;
    if (this.#checks.invariants) this.checkInvariants();
    return this.last;
  }

  #wait(milliseconds: number): void {
    this.last.waited = milliseconds;
    this.time += milliseconds;
    for (const { key, expiresAt = Infinity, abandoned } of this.waiting)
      if (expiresAt <= this.time && !abandoned) this.#commit([{ effect: key, expire: true }]);
  }

  #call({ f, input, caller }: CallStep): void {
    const { version, time } = this;
    const request = encodeRequest(f, input);
    const call = caller === undefined ? request : { call: request, caller: callerOf(caller).bytes };
    if (!version.spec.queries.has(f)) {
      this.#commit([call]);
      return;
    }
    const task = callTask(version.spec, 'query', call, { time });
    const conditions = {
      clocks: () => this.#readClocks(task),
      ...this.#conditions([this.last.seed, 0]),
    };
    const outcome = this.#judge.guarded(task, () => version.run(task, this.#view, conditions));
    this.#follow(task, outcome, conditions.seed, this.dueAt <= time);
  }

  #endRun({ effect: key, result, fails, retryAfter, final }: EffectStep): void {
    const effect = this.waiting.find((one) => one.key === key);
    if (effect === undefined || (fails ? effect.abandoned : !effect.mayReturn)) return;
    const { name, input, failures, computed, isOfEarlier, attempts } = effect;
    const { spec, effects, isEarlier } = this.version;
    if (!isEarlier) {
      this.session.parts.checker.call('onEffect', {
        name,
        operation: () => showEffect(effect),
        misfit: fails ? null : effects.misfitOf(name, input, result),
        isOfEarlier,
        repeat: failures > 0 && spec.effects.has(name) ? REPEAT : null,
        mayRepeat: effects.mayRepeat(name),
      });
    }

    const onResult = spec.effects.get(name)?.onResult;
    if (fails) {
      const attempt = attempts === undefined ? undefined : attempts + 1;
      if (attempt !== undefined) this.#commit([{ effect: key, begin: attempt }]);
      const error = new EffectError('the simulated run has failed', { retryAfter, final });
      this.#commit([
        { effect: key, failure: [failures, error.message], attempt, ...adviceOf(error) },
      ]);
    } else if (onResult === undefined) this.#commit([{ effect: key }]);
    else
      this.#commit([{ call: encodeRequest(onResult, { input, result }), effect: key, computed }]);
  }

  #abandon({ effect: key }: EffectStep): void {
    const effect = this.waiting.find((one) => one.key === key);
    if (effect?.abandoned === undefined) return;
    const { name, input, computed } = effect;
    const { spec, effects, isEarlier } = this.version;
    const abandoned = effects.asDelivered(name, input, effect.abandoned);
    if (!isEarlier) effects.checkAbandonment(this.session.parts.checker, effect, abandoned);
    const command = spec.effects.get(name)?.onAbandoned;
    if (command === undefined) return;
    this.#commit([
      { call: encodeRequest(command, { input, ...abandoned }), effect: key, computed },
    ]);
  }

  /** The dry run, the switch and the whole migration are one step. */
  #upgrade(): void {
    const { session, rows } = this;
    const { current } = session.parts;
    const isSwitch = this.version.spec.version < current.spec.version;
    const leader = this.#judge.start(current, () => session.leader(current));
    session.around = (task, run) => {
      const outcome = this.#judge.guarded(task, () =>
        current.around(task, NO_CONDITIONS.seed, run),
      );
      if (outcome.failure !== null) this.#judge.checkFailure(current, task, outcome.failure);
      return outcome;
    };
    if (isSwitch) this.#changedIndexes = leader.dryRun(rows, this.time);
    this.version = current;
    this.dueAt = -Infinity;
    this.#commit([]);
    this.#changedIndexes = NO_CONDITIONS.changedIndexes;
    const isMigrating = (): boolean =>
      current.executor.catalogOf(rows).tables.some(({ migration }) => migration !== null);
    while (isMigrating()) if (!this.#commit([])) break;
    this.#judge.checkRows(current, rows, this.time, () => 'the upgrade', null);
  }

  /** Evaluates and applies one entry. Returns whether it has written anything. */
  #commit(commands: readonly unknown[]): boolean {
    const { session, version, time, dueAt } = this;
    const { seed } = this.last;
    let timerRuns = this.#timerRuns;
    // Assigned directly, this would be allocated in the old generation, and keep all rows.
    const around: Session['around'] = (task, run) => {
      const ordinal = task.kind === 'timer' ? ++timerRuns : 0;
      this.#isReadingDeadline = task.kind === 'deadline';
      const clocks = (): ClockReading => this.#readClocks(task);
      return this.#judge.guarded(task, () =>
        version.around(task, [seed, ordinal], run, { clocks }),
      );
    };
    session.around = around;
    const context = { time, changedIndexes: this.#changedIndexes };
    const entry = session.leader(version).evaluate(this.#view, commands, context, dueAt);

    // A finding aborts the loop below, and a unit test may continue to use the runner afterwards.
    this.dueAt = -Infinity;
    const isBehind = entry.dueAt <= time || this.#judge.lacksTimers(version);
    for (const { task, outcome } of entry.steps) {
      const ordinal = task.kind === 'timer' ? ++this.#timerRuns : 0;
      this.#follow(task, outcome!, [seed, ordinal], isBehind);
    }
    this.dueAt = entry.dueAt;
    return entry.steps.some(({ outcome }) => outcome!.writes.length > 0);
  }

  #readClocks(task: Task): ClockReading {
    const { skew = 0 } = this.last.step;
    const reading = clocksAt(task.time + skew);
    this.session.readsClocks = true;
    if (skew !== 0) this.#readings = (this.#readings ?? new Map()).set(task, reading);
    return reading;
  }

  #follow(task: Task, outcome: Outcome, seed: Seed, isBehind: boolean): void {
    this.session.parts.checker.together(
      () => this.#apply(task, outcome, withReading(seed, this.#readings?.get(task)), isBehind),
      () => this.checkInvariants(),
    );
  }

  #apply(task: Task, outcome: Outcome, seed: Seed, isBehind: boolean): void {
    const { version, rows, last } = this;
    const [judge, { kind }] = [this.#judge, task];
    const isOwn = !isBuiltIn(task);
    const isCall = isOwn && (kind === 'command' || kind === 'query');
    const written = writtenOver(rows, outcome.writes);
    if (isOwn && kind !== 'deadline') last.transactions.push({ task, outcome, written });
    if (isCall) last.answer = answerOf(outcome);

    if (outcome.failure !== null)
      judge.checkFailure(version, task, outcome.failure, this.#operation);
    else if (isOwn && this.#checks.repeats)
      judge.repeat(version, { task, outcome, ...this.#conditions(seed) }, rows);
    judge.checkTimer(version, task, outcome);
    countTask(this.session.parts.progress, version, task, outcome);
    this.#put(written, isOwn);
    if (isOwn && written.length > 0) this.#checkWrites(task, written);
    if (!isCall && kind !== 'timer') return;

    this.session.operations += 1;
    const { rules, sometimes } = this.session.parts;
    if (rules.size + sometimes.size > 0) {
      const before = new Overlay(rows);
      for (const one of written) before.put([one.name, one.before ?? null]);
      this.session.overhead += (rules.size + sometimes.size) / 2;
      judge.checkStep(version, { task, outcome, seed, before, after: rows });
    }
    this.#askModel(task, outcome, seed, isBehind);
  }

  #checkWrites(task: Task, written: readonly Written[]): void {
    const { version } = this;
    const { invariants, repeats } = this.#checks;
    this.#operation = operationOf(task, version);
    this.#judge.noteWriter(version, task);
    const isOneOfMany =
      task.kind === 'migration' || (task.kind === 'timer' && this.#timerRuns > CHECKED_TIMER_RUNS);
    if (isOneOfMany) return;
    if (invariants) this.checkInvariants();
    const names = repeats ? written.map(({ name }) => name) : [];
    this.#judge.checkRows(version, this.rows, this.time, this.#operation, names);
  }

  #askModel(task: Task, outcome: Outcome, seed: Seed, isBehind: boolean): void {
    const model = this.#model;
    const hasNotRun = isDeferred(outcome) || outcome.returned instanceof BuiltInAnswer;
    if (model === null || hasNotRun || this.#judge.isExcused(this.version, task, outcome)) return;
    const moment = { time: this.time, seed, isBehind, ...cancelledBy(outcome) };
    this.session.overhead += COST_OF_MODEL;
    this.session.reads.bytes += COST_OF_MODEL * model.bytes;
    this.#model =
      task.kind === 'timer'
        ? model.afterTimer(timerRunOf(task, outcome, seed, isBehind))
        : model.afterCall(task, answerOf(outcome), this.last.step, moment);
  }

  #put(written: readonly Written[], isOwn = true): void {
    let waiting: WaitingEffect[] | undefined;
    for (const one of written) {
      this.rows.put([one.name, one.after ?? null]);
      if (isOwn) this.#changed.add(tableOfName(one.name));
      if (!one.name.startsWith(EFFECTS)) continue;
      // Checkpoints share the list, so each transaction copies it before its first change.
      waiting ??= this.waiting.slice();
      this.#putEffect(waiting, one);
    }
    this.waiting = waiting ?? this.waiting;
  }

  #putEffect(waiting: WaitingEffect[], written: Written): void {
    const key = decodeKey(written.name, EFFECTS.length) as string;
    const row = decodeRow(written.after) as EffectRow | undefined;
    const at = written.before === undefined ? -1 : waiting.findLastIndex((one) => one.key === key);
    if (row === undefined) {
      waiting.splice(at, 1);
      return;
    }
    const known = waiting[at];
    const { isOfEarlier = this.version.isEarlier, input = decodeWritten(row.input) } = known ?? {};
    const [abandoned, { computed }] = [abandonmentOf(row), row];
    // An effect that is cancelled as it is emitted has no attempt, and one at its bound no further.
    const mayReturn =
      known === undefined ? !abandoned : known.mayReturn && row.abandoned?.reason !== 'maxAttempts';
    const effect = {
      ...row,
      ...(abandoned && { abandoned }),
      key,
      input,
      computed,
      isOfEarlier,
      mayReturn,
    };
    if (abandoned && !known?.abandoned) this.last.abandoned.push(effect);
    if (known !== undefined) waiting[at] = effect;
    else {
      waiting.push(effect);
      this.last.emitted.push(effect);
      this.session.parts.progress.emitted(row.name, isOfEarlier);
    }
  }

  #conditions(seed: Seed): Conditions {
    return { seed, maxBytes: PRODUCTION.raft.maxEntryBytes, changedIndexes: this.#changedIndexes };
  }
}
