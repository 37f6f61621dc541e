/**
 * A draft is a log entry that the leader is still evaluating. Its steps update the catalog if the
 * declarations have changed, run the timers that are due, and run the commands. An entry without
 * commands also deletes expired idempotency keys and migrates a batch of rows.
 *
 * A timeout can interrupt `fill` at any statement. The leader then discards the draft, and a new
 * draft adopts its steps. The list of steps is always consistent, because a step is added before it
 * runs and receives its outcome in a single assignment.
 */

import type { EvaluatedEntry, Switch } from '../../../../replica/src/index.ts';
import { isRequest, tryAgain } from '../../protocol.ts';
import { Rejection } from '../../rejection.ts';
import { ROW_STAYS_DUE, STAYS_DUE } from '../../stays-due.ts';
import { lacksSalt } from '../built-in/effect-keys.ts';
import { isWrittenByEmit } from '../built-in/effects.ts';
import { answerForKey } from '../built-in/idempotency-keys.ts';
import { reading } from '../built-in/tables.ts';
import { hasKey } from '../keyed-calls.ts';
import { fieldsOf } from '../operations.ts';
import { assertInvariant } from '../rows/invariant.ts';
import { AFTER } from '../rows/keys.ts';
import { layoutOf, type Write } from '../rows/layout.ts';
import type { Overlay } from '../rows/overlay.ts';
import { type Catalog, recordOf, type TableRecord } from '../transactions/catalog.ts';
import { changesTooMuch } from '../transactions/limits.ts';
import { answerOf, ENTRY_FULL, isPostponed, MAX_MESSAGE_LENGTH } from './answers.ts';
import { expiryTask, pauseTask, saltTask } from './bookkeeping.ts';
import { callTask } from './calls.ts';
import { type Executor, failed, type Outcome, type Task, type TaskContext } from './executor.ts';
import type { Quota } from './quota.ts';
import * as tasks from './tasks.ts';
import type { Job, Timed } from './time/job.ts';
import type { NextRow } from './timers/due-rows.ts';
import { failsAlone, type RowTimers } from './timers/row-timers.ts';

export interface DraftStep {
  readonly task: Task;
  outcome?: Outcome;
  milliseconds?: number;
}

/** An entry exposes its steps so that the simulator can run them again and compare the outcomes. */
export interface EntryWithSteps extends EvaluatedEntry {
  readonly steps: readonly DraftStep[];
  /** Whether due timers may have been deferred to the next entry. */
  readonly isBehind: boolean;
}

export interface DraftContext extends TaskContext {
  readonly view: Overlay;
  readonly executor: Executor;
  readonly time: number;
  readonly quota: Pick<Quota, 'refusalFor'>;
  /** Whether the state comes from a backup or a forced configuration, and is unchanged since. */
  isRestored: boolean;
  /** Whether the state is that of a cluster, of which a backup may be restored. */
  readonly mayBeRestored?: boolean;
  /** The date at which the oldest idempotency key expires. */
  readonly keysAt: number;
  /** Returns the earliest date at which a failed timer or table migration may be retried. */
  retryAt(task: Pick<Task, 'kind' | 'name'>): number;
  readonly rowTimers: RowTimers;
  /** If true, timers run only in entries without commands, so that they do not delay commands. */
  readonly areTimersSlow: boolean;
  readonly paused: readonly Switch[];
  /** See `EvaluationContext.keepsUnique`. */
  readonly keepsUnique?: boolean;
}

/** If the catalog cannot be updated, the result of an effect is retried after this many ms. */
const BLOCKED_RETRY = 1000;
const ENVELOPE_BYTES = 128;
/** The bytes reserved for writing the catalog, which holds the key that a migration has reached. */
const PROGRESS_BYTES = 32 * 1024;
/** The bytes reserved per command, for a "try again" answer or the CBOR overhead of a real one. */
const ANSWER_BYTES = 48;

/**
 * Returns how many bytes of an entry its steps may use. Every entry reserves room for a migration's
 * progress, so that a migration can rewrite any row that a command was able to write.
 */
export function capacityOf(maxBytes: number, commands: number): number {
  return (
    maxBytes - ENVELOPE_BYTES - Math.min(PROGRESS_BYTES + ANSWER_BYTES * commands, maxBytes / 2)
  );
}

export class Draft {
  readonly steps: DraftStep[] = [];
  /** The date at which the next timer is due, or -Infinity if it must be recomputed. */
  dueAt: number;
  readonly #context: DraftContext;
  readonly #commands: readonly unknown[];
  #catalog: Catalog;
  readonly #capacity: number;
  #room: number;
  #isEmpty = true;
  #writes = 0;
  #reads = 0;
  #timerWork = 0;
  readonly #maxTimerWork: number;
  readonly #failedTimers = new Set<string>();
  /** The timers that run row by row, and whose indexes have proved to be built. */
  readonly #readyTimers = new Set<string>();
  #migrated: { readonly record: TableRecord; isAtEnd: boolean } | null = null;
  /** The job is present only during `fill`. */
  #job: Job | null = null;
  #hasDeferredTimers = false;

  /** `dueAt` is carried over from the previous entry. */
  constructor(
    context: DraftContext,
    commands: readonly unknown[],
    dueAt: number,
    maxTimerWork: number = context.executor.tuning.timerWork,
  ) {
    this.#maxTimerWork = maxTimerWork;
    this.#context = context;
    this.#commands = commands;
    this.dueAt = dueAt;
    this.#catalog = context.executor.catalogOf(context.view);
    this.#capacity = capacityOf(context.maxBytes, commands.length);
    this.#room = this.#capacity;
  }

  /** Whether timers that may be due were deferred because time ran out. */
  get hasDeferredTimers(): boolean {
    return this.#hasDeferredTimers;
  }

  /** Whether timers are still due, because they have used up their work. */
  get leavesTimers(): boolean {
    return this.#timerWork >= this.#maxTimerWork && this.dueAt <= this.#context.time;
  }

  get isMigrating(): boolean {
    return this.#migrated !== null;
  }

  /** Runs the steps of the entry. If the proposal has waited too long, its commands are skipped. */
  fill(job: Job, isOverdue: boolean): void {
    this.#job = job;
    const { executor, time, keysAt, uncheckedIndexes, keepsUnique = false } = this.#context;
    const { entryWrites, entryReads } = executor.tuning;
    this.#pauseEffects();
    if (this.#commands.length === 0 && keysAt <= time) this.#runStep(expiryTask(time, this.#room));
    const rebuilds =
      this.#commands.length === 0 &&
      tasks.needsRebuild(this.#catalog, this.#context.changedIndexes);
    const { declarations } = executor;
    if (rebuilds || !tasks.isRecorded(declarations, this.#catalog, uncheckedIndexes, keepsUnique)) {
      if (this.#runStep(tasks.catalogTask(time, keepsUnique)).failure !== null) return;
      this.#catalog = executor.catalogOf(this.#context.view);
    }
    const { view, mayBeRestored } = this.#context;
    if (mayBeRestored && executor.spec.effects.size > 0 && lacksSalt(view))
      this.#runStep(saltTask(time));
    if (!this.#runTimers(job) || isOverdue) return;
    const isPaused = this.#context.paused.includes('commands');
    for (const command of this.#commands) {
      const task = callTask(executor.spec, 'command', command, { time }, isPaused);
      if (this.#runStep(task, command).failure?.thrown === ENTRY_FULL) return;
      this.#record();
      this.#runTimers(job);
      if (this.#writes >= entryWrites || this.#reads >= entryReads || !job.mayContinueEntry) return;
    }
    if (this.#commands.length === 0) this.#migrate(job);
  }

  /** Takes over the steps of a draft that timed out. The interrupted step fails with `timeout`. */
  adopt(steps: readonly DraftStep[], timeout: Timed): void {
    this.#hasDeferredTimers = true;
    for (const { task, outcome, milliseconds = 0 } of steps) {
      // `finish` repeats an interrupted bookkeeping step.
      if (outcome === undefined && task.kind === 'bookkeeping') break;
      const step: DraftStep = { task };
      this.steps.push(step);
      this.#end(
        step,
        outcome ?? this.#timedOut(task, timeout.outcome),
        outcome ? milliseconds : timeout.milliseconds,
      );
    }
    this.#catalog = this.#context.executor.catalogOf(this.#context.view);
    const last = steps.at(-1)?.task;
    if (last?.kind === 'migration')
      this.#migrated = { record: recordOf(this.#catalog, last.name)!, isAtEnd: false };
  }

  /**
   * Returns the outcome of an interrupted task. If an answer is stored under the command's
   * idempotency key, the command has already run, so the caller is told to retry instead of being
   * told that it failed.
   */
  #timedOut(task: Task, outcome: Outcome): Outcome {
    const { call } = task;
    const { executor, view } = this.#context;
    const isRepeat = hasKey(call) && answerForKey(executor.spec, reading(view), call) !== undefined;
    return isRepeat ? failed(ENTRY_FULL) : this.#enforceLimits(task, outcome);
  }

  #pauseEffects(): void {
    const context = this.#context;
    if (!context.isRestored) return;
    this.#runStep(pauseTask(context.executor.spec, context.time));
    context.isRestored = false;
  }

  /** Records the last command's outcome. A second call does nothing, as the record is then last. */
  #record(): void {
    const step = this.steps.at(-1);
    const task = step?.task.record?.taskFor(step.outcome!);
    if (task) this.#runStep(task);
  }

  #runStep(task: Task, command?: unknown): Outcome {
    const step: DraftStep = { task };
    this.steps.push(step);
    const run = (): Outcome => this.#context.executor.run(task, this.#context, this.#catalog);
    const { outcome, milliseconds } = this.#job?.run(task, run, command) ?? {
      outcome: run(),
      milliseconds: 0,
    };
    return this.#end(step, this.#enforceLimits(task, outcome), milliseconds);
  }

  #end(step: DraftStep, outcome: Outcome, milliseconds: number): Outcome {
    const { task } = step;
    assertInvariant(step === this.steps.at(-1) && !step.outcome, 'steps end once, and in order');
    const mayWrite = outcome.failure === null && task.mode === 'write';
    assertInvariant(mayWrite || outcome.writes.length === 0, 'only a successful step writes');
    step.milliseconds = milliseconds;
    step.outcome = outcome;

    for (const write of outcome.writes) this.#context.view.put(write);
    this.#context.rowTimers.noteStep(task, outcome);
    this.#writes += outcome.writes.length;
    if (task.kind === 'command') this.#reads += outcome.rowsRead;
    const cost = costOf(task, outcome);
    this.#room -= cost;
    this.#isEmpty &&= cost === 0;
    if (outcome.writes.length > 0) this.dueAt = -Infinity;
    return outcome;
  }

  /** Returns the outcome, or a failure if the entry or the state has no room for its writes. */
  #enforceLimits(task: Task, outcome: Outcome): Outcome {
    // The room for bookkeeping was reserved in advance.
    if (task.kind === 'bookkeeping') return outcome;
    const { rowsRead, failure, writes } = outcome;
    const refused = (thrown: unknown): Outcome => failed(thrown, rowsRead);
    const cost = costOf(task, outcome);
    const isTooLarge = failure === null && cost > this.#capacity;
    if (isTooLarge)
      return this.#enforceLimits(task, refused(changesTooMuch(this.#context.maxBytes)));
    // The first task is never deferred, since it could then be deferred in every entry.
    if (cost > Math.max(0, this.#room) && !this.#isEmpty) return refused(ENTRY_FULL);
    if (isPostponed(outcome)) return outcome;
    const refusal = this.#context.quota.refusalFor(task, outcome, this.#context.view);
    if (refusal !== null) return refused(refusal);
    if (failure !== null || task.kind !== 'timer') return outcome;
    const { row } = task;
    if (row !== undefined) {
      const hasMoved = writes.some(([name, value]) => value === null && name === row.entry);
      return hasMoved ? outcome : refused(new Error(ROW_STAYS_DUE));
    }
    // A timer's `at` cannot see effects, so a timer that only emits would stay due forever.
    return writes.every(([name]) => isWrittenByEmit(name))
      ? refused(new Error(STAYS_DUE))
      : outcome;
  }

  /** Runs the due timers. Returns false if they have used up the entry's time. */
  #runTimers(job: Job): boolean {
    const { executor, time, areTimersSlow, rowTimers } = this.#context;
    const timerWork = this.#maxTimerWork;
    if (this.#context.paused.includes('timers')) this.dueAt = Infinity;
    this.#hasDeferredTimers ||= areTimersSlow && this.#commands.length > 0;
    while (this.dueAt <= time && !this.#hasDeferredTimers) {
      const due = this.#findDueTimer();
      if (due === null || this.#timerWork >= timerWork) break;
      const { name, at, row } = due;
      const task = tasks.timerTask(
        executor.spec,
        name,
        time,
        row?.deadline ?? at,
        row && rowTimers.forTask(row),
      );
      const outcome = this.#runStep(task);
      const { failure, rowsRead, writes } = outcome;
      this.#timerWork += 10 + rowsRead + writes.length;
      if (failure?.thrown === ENTRY_FULL) this.#timerWork = timerWork;
      else if (failure !== null && !failsAlone(task, outcome)) this.#failedTimers.add(name);
      this.#hasDeferredTimers = !job.mayContinueEntry;
      if (this.#hasDeferredTimers) return false;
    }
    return true;
  }

  /** Updates `dueAt`, and returns the timer with the earliest deadline if that timer is due. */
  #findDueTimer(): (NextRow & { readonly name: string }) | null {
    const { executor, time, retryAt } = this.#context;
    let [first, earliest]: [string, NextRow] = ['', { at: Infinity }];
    for (const name of executor.spec.timers.keys()) {
      if (this.#failedTimers.has(name)) continue;
      const at = retryAt({ kind: 'timer', name });
      const next = at <= time ? this.#nextRunOf(name) : { at };
      if (next.at < earliest.at) [first, earliest] = [name, next];
    }
    this.dueAt = earliest.at;
    const isSearching = this.#readyTimers.has(first) && earliest.row === undefined;
    return earliest.at > time || isSearching ? null : { name: first, ...earliest };
  }

  #nextRunOf(name: string): NextRow {
    const { executor, view, time, rowTimers } = this.#context;
    const rows = rowTimers.byName.get(name);
    if (!this.#readyTimers.has(name)) {
      const task = tasks.deadlineTask(name, executor.spec.timers.get(name)!, time);
      const { failure, returned } = this.#runStep(task);
      if (failure !== null) this.#failedTimers.add(name);
      if (failure !== null || rows === undefined)
        return { at: failure === null ? (returned as number) : Infinity };
      this.#readyTimers.add(name);
    }
    return rows!.next(view, time);
  }

  #migrate(job: Job): void {
    const { executor, view, time, retryAt } = this.#context;
    const isDue = (name: string): boolean =>
      Boolean(recordOf(this.#catalog, name)?.migration) &&
      retryAt({ kind: 'migration', name }) <= time;
    const table = executor.declarations.tables.find(({ name }) => isDue(name));
    if (table === undefined) return;
    const record = recordOf(this.#catalog, table.name)!;
    const migrated = { record, isAtEnd: false };
    this.#migrated = migrated;

    const { migratedRows, entryWrites } = executor.tuning;
    const { rows } = table.layout;
    let from = rows + record.migration!.from;
    for (let count = 0; count < migratedRows && this.#writes < entryWrites; count += 1) {
      const name = view.seek(from, rows + AFTER, false);
      migrated.isAtEnd = name === undefined;
      if (name === undefined) return;
      if (this.#runStep(tasks.migrationTask(table, name.slice(rows.length), time)).failure) return;
      if (!job.hasBudget) return;
      from = `${name}\0`;
    }
  }

  /** Completes the entry's bookkeeping. This runs no user code, so it needs no time limit. */
  finish(): void {
    this.#job = null;
    this.#record();
    this.#pauseEffects();
    if (this.#migrated === null) return;
    const { record, isAtEnd } = this.#migrated;
    const done = this.steps.filter(
      ({ task, outcome }) => task.kind === 'migration' && outcome?.failure === null,
    );
    if (done.length === 0 && !isAtEnd) return;
    const from = `${done.at(-1)?.task.subject as string}\0`;
    const migration = isAtEnd ? null : { from, done: record.migration!.done + done.length };
    assertInvariant(isAtEnd || from > record.migration!.from, 'a migration moves forward');
    if (this.#context.executor.tuning.isAudited) this.#auditMigration(record, migration, done);
    this.#migrated = null;
    this.#room = this.#capacity;
    this.#runStep(tasks.progressTask(record, migration, this.#context.time));
  }

  #auditMigration(
    { name, migration }: TableRecord,
    next: TableRecord['migration'],
    done: readonly DraftStep[],
  ): void {
    const { view } = this.#context;
    const { rows } = layoutOf(name);
    const end = rows + (next?.from ?? AFTER);
    let row = view.seek(rows + migration!.from, end, false);
    for (const { task } of done) {
      assertInvariant(row === rows + task.subject, 'a migration takes each row once, in order');
      row = view.seek(`${row}\0`, end, false);
    }
    assertInvariant(row === undefined, 'a migration passes over no row');
  }

  /** The last write of each row. */
  get writes(): readonly Write[] {
    const last = new Map<string, Write>();
    for (const { outcome } of this.steps)
      for (const write of outcome?.writes ?? []) last.set(write[0], write);
    return [...last.values()];
  }

  toEntry(writes: readonly Write[]): EntryWithSteps {
    const ran = this.steps.filter(({ task }) => task.kind === 'command');
    assertInvariant(ran.length <= this.#commands.length, 'a command runs once in its entry');
    const blocked = this.steps.find(
      ({ task, outcome }) => task.kind === 'catalog' && outcome!.failure,
    );
    const commands: unknown[] = [];
    const results = this.#commands.map((command, at) => {
      // A failure could not be recorded now, so the effect would be due again immediately.
      if (blocked && fieldsOf(command).effect !== undefined) return tryAgain(BLOCKED_RETRY);
      const outcome = (ran[at] ?? blocked)?.outcome;
      const request = ran[at]?.task.subject ?? command;
      if (outcome !== undefined && !isPostponed(outcome))
        commands.push(isRequest(request) ? request : null);
      // Only `ANSWER_BYTES` are reserved for a command that has not run, so its answer is short.
      const isLeftOut = outcome === undefined || (ran[at] === undefined && isPostponed(outcome));
      return answerOf(isLeftOut ? failed(ENTRY_FULL) : outcome);
    });
    const change: unknown[] = [this.#context.time];
    for (const [name, value] of writes) change.push(name, value);
    const isBehind =
      this.#context.paused.includes('timers') ||
      this.#hasDeferredTimers ||
      this.#timerWork >= this.#maxTimerWork;
    return { commands, results, change, steps: this.steps, isBehind };
  }
}

/** Returns the bytes that a step adds to the entry: writes, request, answer and record. */
function costOf({ kind, name, subject, record }: Task, outcome: Outcome): number {
  const { bytes, answer, failure } = outcome;
  if (kind === 'bookkeeping' && name === 'record') return 0;
  if (kind !== 'command') return bytes;
  const request = isRequest(subject) ? 3 * subject[0].length + (subject[1]?.length ?? 0) : 0;
  const text =
    failure === null ? answer![0].length + 3 * (answer![1]?.length ?? 0) : 4 * MAX_MESSAGE_LENGTH;
  const more = (failure?.thrown instanceof Rejection ? answerOf(outcome) : answer)?.[2];
  const result = text + (more instanceof Uint8Array ? more.length : 0);
  return bytes + request + result + (record === undefined ? 0 : record.bytes + result);
}
