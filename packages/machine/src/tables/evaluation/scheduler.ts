/**
 * Decides when the leader next evaluates an entry of its own: for a timer, a migration, expired
 * idempotency keys, or the retry of a task that failed.
 */

import { STAYS_DUE } from '../../stays-due.ts';
import { nextExpiry } from '../built-in/idempotency-keys.ts';
import type { Overlay } from '../rows/overlay.ts';
import { recordOf } from '../transactions/catalog.ts';
import { holdOf, isPostponed } from './answers.ts';
import type { Draft, DraftStep } from './draft.ts';
import { failed, type Outcome, type Task } from './executor.ts';
import type { Supervised } from './supervised.ts';
import { type Backoff, nextBackoff } from './timers/backoff.ts';
import { DueTimers } from './timers/due-timers.ts';
import { failsAlone, RowTimers } from './timers/row-timers.ts';

/** A timer counts as failed if it has run this many times without its deadline advancing. */
const MAX_RUNS_AT_ONE_TIME = 100_000;

/** Once this many jobs have run out of time in a timer, commands no longer wait for timers. */
const MAX_LATE_JOBS = 2;

interface Retry extends Backoff {
  readonly task: Task;
}

/** The date at which each kind of work is next due. */
interface Deadlines {
  readonly timers: number;
  readonly migration: number;
  readonly keyExpiry: number;
}

export const AT_ONCE: number = -Infinity;
const NEVER = Infinity;

export class Scheduler {
  rowTimers: RowTimers;
  /** The timers for which the failure of a row has been reported. */
  readonly #withFailedRows = new Set<string>();
  readonly #supervised: Supervised;
  /** The deadlines are unknown until an entry has been evaluated on the current rows. */
  #deadlines: Deadlines | undefined;
  readonly #retries = new Map<string, Retry>();
  readonly #dueTimers = new DueTimers();
  /** How many jobs have run out of time in a timer since the timers last caught up. */
  #lateJobs = 0;

  constructor(supervised: Supervised) {
    this.#supervised = supervised;
    this.rowTimers = new RowTimers(supervised.executor);
  }

  get dueAt(): number {
    if (this.#deadlines === undefined) return AT_ONCE;
    const { timers, migration, keyExpiry } = this.#deadlines;
    return Math.min(timers, migration, keyExpiry);
  }

  get timersAt(): number {
    return this.#deadlines?.timers ?? AT_ONCE;
  }

  get migrationAt(): number {
    return this.#deadlines?.migration ?? AT_ONCE;
  }

  get keysAt(): number {
    return this.#deadlines?.keyExpiry ?? NEVER;
  }

  get areTimersSlow(): boolean {
    return this.#lateJobs >= MAX_LATE_JOBS;
  }

  retryAt(task: Pick<Task, 'kind' | 'name'>): number {
    return this.#retries.get(keyOf(task))?.at ?? AT_ONCE;
  }

  /** Reports a finished step to the supervisor, and starts, extends or ends its task's backoff. */
  afterStep(step: DraftStep, time: number): void {
    this.#note(step, time);
    if (!this.#staysDue(step, time)) return;
    // No single row is at fault, so the whole timer waits.
    this.#note(
      { task: { ...step.task, row: undefined }, outcome: failed(new Error(STAYS_DUE)) },
      time,
    );
  }

  #note({ task, outcome, milliseconds = 0 }: DraftStep, time: number): void {
    const needsIndex = outcome!.failure?.kind === 'index not built';
    if (isRetriedAtOnce(outcome!)) return;
    if (!needsIndex) this.#supervised.report(task, outcome!, milliseconds);
    if (task.kind === 'command') return;
    if (failsAlone(task, outcome!)) {
      this.#withFailedRows.add(task.name);
      return;
    }

    const key = keyOf(task);
    if (outcome!.failure === null) {
      // A timer counts as recovered only when its next deadline lies in the future.
      const isIdle =
        task.kind === 'deadline' ? (outcome!.returned as number) > time : task.kind !== 'timer';
      if (isIdle && this.#retries.delete(key)) this.#supervised.recovered(task);
      return;
    }
    const before = needsIndex ? undefined : this.#retries.get(key);
    this.#retries.set(key, { task, ...nextBackoff(time, before, holdOf(outcome!)) });
  }

  #staysDue({ task, outcome }: DraftStep, time: number): boolean {
    if (this.#dueTimers.note(task, outcome!, time) < MAX_RUNS_AT_ONE_TIME) return false;
    this.#dueTimers.resetCount(task.name);
    return true;
  }

  /** Computes the deadlines. `view` must include the writes of the job's drafts. */
  afterJob(drafts: readonly Draft[], view: Overlay, time: number): void {
    const last = drafts.at(-1)!;
    if (drafts.some(({ dueAt }) => dueAt > time)) this.#lateJobs = 0;
    if (last.hasDeferredTimers && last.steps.at(-1)?.task.kind === 'timer') this.#lateJobs += 1;
    this.#reportRecoveredRows();

    const steps = drafts.flatMap((draft) => draft.steps);
    const knownExpiry = steps.some(isBookkeeping) ? undefined : this.#deadlines?.keyExpiry;
    this.#deadlines = {
      timers: this.#nextTimer(steps, last.dueAt),
      keyExpiry: knownExpiry ?? nextExpiry(view),
      migration: this.#nextMigration(view),
    };
  }

  #reportRecoveredRows(): void {
    for (const name of this.#withFailedRows) {
      if (this.rowTimers.byName.get(name)!.hasFailures) continue;
      this.#withFailedRows.delete(name);
      this.#supervised.recovered({ kind: 'timer', name });
    }
  }

  #nextTimer(steps: readonly DraftStep[], dueAt: number): number {
    let at = dueAt;
    for (const { task, outcome } of steps) {
      if (outcome!.failure === null || task.kind === 'command' || task.kind === 'migration')
        continue;
      if (isRetriedAtOnce(outcome!) || failsAlone(task, outcome!)) continue;
      // No timer runs until the catalog is written, so only the catalog's retry is scheduled.
      at = task.kind === 'catalog' ? this.retryAt(task) : Math.min(at, this.retryAt(task));
    }
    return at;
  }

  #nextMigration(view: Overlay): number {
    const { executor } = this.#supervised;
    const catalog = executor.catalogOf(view);
    let at = NEVER;
    for (const { name } of executor.declarations.tables) {
      if (!recordOf(catalog, name)?.migration) continue;
      at = Math.min(at, this.retryAt({ kind: 'migration', name }));
    }
    return at;
  }

  forgetDeadlines(): void {
    this.#deadlines = undefined;
  }

  forgetFailures(): void {
    for (const { task } of this.#retries.values()) this.#supervised.recovered(task);
    this.#retries.clear();
    this.rowTimers = new RowTimers(this.#supervised.executor);
    this.#reportRecoveredRows();
    this.#lateJobs = 0;
  }
}

const isRetriedAtOnce = (outcome: Outcome): boolean =>
  isPostponed(outcome) && holdOf(outcome) === 0;

const isBookkeeping = ({ task }: DraftStep): boolean => task.kind === 'bookkeeping';

/** A timer's `at` and `run` have the same key, so they share one backoff. */
function keyOf({ kind, name }: Pick<Task, 'kind' | 'name'>): string {
  return `${kind === 'deadline' ? 'timer' : kind} ${name}`;
}
