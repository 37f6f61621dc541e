/**
 * Simulates the clocks and the hard stop of a member's supervisor. Under the fault `slow-handlers`,
 * it gives tasks random durations and checks S33.blame. A simulated stop cannot skip `finally`
 * blocks, so test/machine/tables/hard-stops.system.test.ts covers real ones.
 */

import {
  BrokenRule,
  type HandlerFault,
  type HandlerTime,
  msg,
} from '../../../../../sim/src/index.ts';
import {
  type Answer,
  decodeAnswer,
  isRequest,
  type Outcome,
  Rejection,
  type Task,
} from '../../../../machine/src/index.ts';
import {
  type Supervisor,
  type TransactionReport,
  timeLimitsOf,
} from '../../../../replica/src/index.ts';
import { type BadRows, isAboutRows, Losses } from './bad-rows.ts';

const HARD_STOP = new Error('a simulated hard stop');
const TIMED_OUT = 'it has not returned within';
/** A handler may reject with TRY_AGAIN too, so the member's own answers are recognized by text. */
const POSTPONED = /^(it|the leader|the member) (is busy|is held back|was delayed)/;
/**
 * Pauses are limited, since a handler that was paused in every attempt would run out of retries.
 */
const MAX_PAUSES_OF_HANDLER = 5;

/**
 * Whether an operation timed out or was postponed, in which case it says nothing about the state.
 */
export function hadNoTime(returned: unknown): boolean {
  if (!(returned instanceof Rejection)) return false;
  const { code, details } = returned;
  if (code === 'TRY_AGAIN') return typeof details === 'string' && POSTPONED.test(details);
  return code === 'LIMIT_EXCEEDED' && typeof details === 'string' && details.startsWith(TIMED_OUT);
}

export const isTimeout = (answer: Answer): boolean =>
  answer[1] !== undefined && hadNoTime(decodeAnswer(answer));

/** What all members of a run share. */
export interface SlowTasks {
  checks: number;
  readonly badRows: BadRows;
}

export class SlowHandlers {
  readonly supervisor: Pick<
    Supervisor,
    'timeout' | 'inTime' | 'now' | 'cpuTime' | 'onTransaction' | 'ends'
  >;
  readonly #member: string;
  readonly #time: HandlerTime;
  readonly #counts: SlowTasks;
  readonly #losses: Losses;
  readonly #pauses = new Map<string, number>();
  #cpuTime = 0;
  /** The running job: when its hard stop is due, and whether it had a pause or an overlong task. */
  #job = { stopAt: -Infinity, wasPaused: false, hasOverlongTask: false };

  constructor(member: string, time: HandlerTime, counts: SlowTasks) {
    const { timeout, hardStop } = timeLimitsOf(time.electionTimeout);
    this.#member = member;
    this.#time = time;
    this.#counts = counts;
    this.#losses = new Losses(member, time, counts.badRows);
    this.supervisor = {
      ends: counts.badRows.endsOf(member),
      timeout,
      now: () => time.now(),
      cpuTime: () => this.#cpuTime,
      inTime: (action) => this.#inTime(action, hardStop),
      onTransaction: (report) => this.#checkBlame(report),
    };
  }

  #inTime(action: () => void, hardStop: number): boolean {
    this.#job = { stopAt: this.#time.now() + hardStop, wasPaused: false, hasOverlongTask: false };
    try {
      action();
      return true;
    } catch (thrown) {
      if (thrown !== HARD_STOP) throw thrown;
      return false;
    } finally {
      this.#job.stopAt = -Infinity;
    }
  }

  /** The time is spent before the task runs, so a late task fails at its first use of the state. */
  around(task: Task, run: () => Outcome): Outcome {
    const time = this.#time;
    if (time.faults.size === 0) return run();
    const left = this.#job.stopAt - time.now();
    const fault = [...time.faults].find((one) =>
      isAboutRows(one)
        ? this.#counts.badRows.isBad(task, one, time)
        : time.random.chance(one.share),
    );
    const milliseconds = fault === undefined || left <= 0 ? 0 : this.#draw(fault.kind, task, left);
    if (fault === undefined || milliseconds === 0) return run();

    this.#counts.checks += 1;
    fault.onStruck(this.#member);
    time.spend(Math.min(milliseconds, left));
    if (isAboutRows(fault)) this.#cpuTime += milliseconds * this.#losses.note(task, fault, left);
    else if (fault.kind !== 'pause') this.#cpuTime += milliseconds;
    if (milliseconds >= left) throw HARD_STOP;
    return run();
  }

  /** Returns the task's simulated duration in ms, or 0 if the fault spares this task. */
  #draw(kind: HandlerFault['kind'], task: Task, left: number): number {
    const job = this.#job;
    const percent = (low: number, high: number): number =>
      (this.supervisor.timeout * this.#time.random.between(low, high)) / 100;
    if (isAboutRows({ kind })) {
      job.hasOverlongTask = true;
      return left;
    }
    if (kind === 'pause') {
      const handler = `${task.kind} ${task.name}`;
      const count = (this.#pauses.get(handler) ?? 0) + 1;
      this.#pauses.set(handler, count);
      job.wasPaused = true;
      return count > MAX_PAUSES_OF_HANDLER ? 0 : percent(101, 300);
    }

    const milliseconds = kind === 'duration' ? percent(1, 80) : percent(101, 120);
    if (task.kind === 'bookkeeping' || milliseconds >= left) return 0;
    if (kind === 'duration') return milliseconds;
    // Only clients' calls may exceed the limit: any other task's failure would be reported as a bug
    // of the definition. After a pause, the cause of the timeout would be ambiguous.
    if (!isRequest(task.subject) || task.call?.effect !== undefined || job.wasPaused) return 0;
    job.hasOverlongTask = true;
    return kind === 'stop' ? left : milliseconds;
  }

  #checkBlame({ kind, name, error }: TransactionReport): void {
    if (this.#job.hasOverlongTask || !error?.message.includes(`LIMIT_EXCEEDED: ${TIMED_OUT}`))
      return;
    throw new BrokenRule(
      'S33.blame',
      msg`${{ name: this.#member }} fails the ${kind} ${name} with a timeout, although it was only delayed`,
    );
  }
}
