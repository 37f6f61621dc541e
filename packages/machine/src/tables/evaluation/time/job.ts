/**
 * A job is a batch of tasks under one hard stop, the watchdog that interrupts running code. Tasks
 * share the watchdog because starting one costs more than a short task. The first timeout ends the job.
 */
import type { Supervisor } from '../../../../../replica/src/index.ts';
import { type Executor, failed, type Outcome, type Task } from '../executor.ts';
import { Postponed } from '../failure.ts';
import type { FairShare } from './fair-share.ts';
import type { Timeouts } from './timeouts.ts';

export interface Timed {
  readonly outcome: Outcome;
  readonly milliseconds: number;
}

interface Attempt {
  readonly task: Task;
  readonly operation: unknown;
  readonly began: number;
  /** The task's duration. It stays undefined if the task times out. */
  milliseconds: number | undefined;
}

/** This is thrown to abort the job when one of its tasks has passed its deadline. */
const DEADLINE = new Error('a task has met its deadline');
/** A task that takes fewer ms is charged to its owner only if the job has used up its budget. */
const MIN_CHARGE = 1;
const NO_WATCHDOG = new Postponed(
  "the member's process has no free file descriptors. Close some, or raise its limit (ulimit -n)",
  100,
);

const lacksDescriptors = (thrown: unknown): boolean =>
  ['EMFILE', 'ENFILE'].includes((thrown as { readonly code?: string } | null)?.code ?? '');

export class Job {
  readonly #supervisor: Supervisor;
  readonly #timeouts: Timeouts;
  readonly #budget: number;
  readonly #limit: number;
  readonly #began: number;
  readonly #cpuTimeBefore: number;
  readonly #attempts: Attempt[] = [];
  #deadline = Infinity;
  #isLate = false;
  /** Without one, calls are refused. The member's own work goes on, and has only the deadline. */
  #hasWatchdog = true;
  /** The ms from the start of the job to the end of its latest task. */
  #elapsed = 0;

  constructor(supervisor: Supervisor, timeouts: Timeouts, budget: number) {
    this.#supervisor = supervisor;
    this.#timeouts = timeouts;
    this.#budget = budget;
    this.#limit = supervisor.timeout;
    this.#began = supervisor.now();
    this.#cpuTimeBefore = supervisor.cpuTime();
    timeouts.forgetOld(this.#began);
  }

  /** Whether a further query, entry or row may begin. */
  get hasBudget(): boolean {
    return this.#elapsed < this.#budget;
  }

  /** An entry may overrun the budget, since any commands that it skips would have to be resent. */
  get mayContinueEntry(): boolean {
    return this.#elapsed < this.#limit / 2;
  }

  /** The task that has begun and not ended, or null. */
  get runningTask(): Task | null {
    const last = this.#attempts.at(-1);
    return last === undefined || last.milliseconds !== undefined ? null : last.task;
  }

  /** Returns false after a hard stop. */
  perform(executor: Executor, work: (job: Job) => void): boolean {
    // Do not inline this constant. V8 allocates a function literal that is assigned directly to a
    // property in the old generation, where it would keep all of the job's garbage alive.
    const isLate = (): boolean => {
      this.#isLate ||= this.#supervisor.now() >= this.#deadline;
      return this.#isLate;
    };
    executor.isLate = isLate;
    let hasBegun = false;
    const action = (): void => {
      hasBegun = true;
      try {
        work(this);
      } catch (thrown) {
        if (thrown !== DEADLINE) throw thrown;
      }
    };
    try {
      return this.#supervisor.inTime(action);
    } catch (thrown) {
      if (hasBegun || !lacksDescriptors(thrown)) throw thrown;
      this.#hasWatchdog = false;
      action();
      return true;
    } finally {
      executor.isLate = undefined;
    }
  }

  /** Runs a task, whose time is charged to the owner of `operation`. A timeout aborts the job. */
  run(task: Task, execute: () => Outcome, operation?: unknown): Timed {
    const { now } = this.#supervisor;
    const began = now();
    const isRefused = !this.#hasWatchdog && operation !== undefined;
    const held = isRefused ? NO_WATCHDOG : this.#timeouts.whyHeld(task, operation, began);
    if (held !== null) return { outcome: failed(held), milliseconds: 0 };

    const attempt: Attempt = { task, operation, began, milliseconds: undefined };
    this.#attempts.push(attempt);
    this.#deadline = task.kind === 'bookkeeping' ? Infinity : began + this.#limit;
    const outcome = execute();
    if (this.#isLate) throw DEADLINE;
    const milliseconds = now() - began;
    attempt.milliseconds = milliseconds;
    this.#elapsed = began + milliseconds - this.#began;
    return { outcome, milliseconds };
  }

  /** Returns the failure of the task that was running at a timeout, and otherwise null. */
  end(isStopped: boolean, share: FairShare | null): Timed | null {
    const now = this.#supervisor.now();
    for (const { task, operation, began, milliseconds } of this.#attempts) {
      if (milliseconds !== undefined) this.#timeouts.onReturned(task, operation);
      const used = milliseconds ?? now - began;
      if (used >= MIN_CHARGE || !this.hasBudget) share?.charge(operation, used, now);
    }
    if (!isStopped && !this.#isLate) return null;

    if (this.runningTask === null)
      return { outcome: failed(new Postponed('the member was delayed')), milliseconds: 0 };
    const { task, operation, began } = this.#attempts.at(-1)!;
    // CPU time is not read per task, since that takes a system call. The earlier tasks are assumed
    // to have been on the CPU for their whole duration.
    const cpuTime = Math.max(
      0,
      this.#supervisor.cpuTime() - this.#cpuTimeBefore - (began - this.#began),
    );
    const [limit, milliseconds] = [this.#limit, now - began];
    const thrown = this.#timeouts.judge({ task, operation, limit, milliseconds, cpuTime, now });
    return { outcome: failed(thrown), milliseconds };
  }
}
