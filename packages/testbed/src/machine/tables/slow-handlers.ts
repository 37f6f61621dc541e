/**
 * The clocks and the hard stop of a simulated member's supervisor. Under the fault slow-handlers it
 * draws the time of each task, and checks S33.blame. A simulated stop cannot skip `finally`, so
 * test/tables/hard-stops.system.test.ts makes real ones.
 */
import { type Supervisor, type TransactionReport, timeLimitsOf } from 'seedraft/replica';
import { type Answer, decodeAnswer, isRequest, type Outcome, Rejection, type Task } from '#machine';
import { BrokenRule, type HandlerFault, type HandlerTime, msg } from '#simulator';

const HARD_STOP = new Error('a simulated hard stop');
const TIMED_OUT = 'it has not returned within';
/** A handler may use the code TRY_AGAIN too, so the message tells the member's answers apart. */
const POSTPONED = /^(it|the leader|the member) (is busy|is held back|was delayed)/;
/** Retries are bounded, so a handler that met a pause each time would fail. */
const MAX_PAUSES_OF_HANDLER = 5;

/** Whether an operation has had no time, which says nothing about the state. */
export function hadNoTime(returned: unknown): boolean {
  if (!(returned instanceof Rejection)) return false;
  const { code, details } = returned;
  if (code === 'TRY_AGAIN') return typeof details === 'string' && POSTPONED.test(details);
  return code === 'LIMIT_EXCEEDED' && typeof details === 'string' && details.startsWith(TIMED_OUT);
}

export const isTimeout = (answer: Answer): boolean =>
  answer[1] !== undefined && hadNoTime(decodeAnswer(answer));

export class SlowHandlers {
  readonly supervisor: Pick<Supervisor, 'timeout' | 'inTime' | 'now' | 'cpuTime' | 'onTransaction'>;
  readonly #member: string;
  readonly #time: HandlerTime;
  readonly #counts: { checks: number };
  readonly #pauses = new Map<string, number>();
  #cpuTime = 0;
  /**
   * Of the running job: its hard stop, and whether a pause or a task beyond its limit was in it.
   */
  #job = { stopAt: -Infinity, wasPaused: false, isGuilty: false };

  constructor(member: string, time: HandlerTime, counts: { checks: number }) {
    const { timeout, hardStop } = timeLimitsOf(time.electionTimeout);
    this.#member = member;
    this.#time = time;
    this.#counts = counts;
    this.supervisor = {
      timeout,
      now: () => time.now(),
      cpuTime: () => this.#cpuTime,
      inTime: (action) => this.#inTime(action, hardStop),
      onTransaction: (report) => this.#checkBlame(report),
    };
  }

  #inTime(action: () => void, hardStop: number): boolean {
    this.#job = { stopAt: this.#time.now() + hardStop, wasPaused: false, isGuilty: false };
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

  /** The time passes first, so a task meets its deadline as soon as it uses the state. */
  around(task: Task, run: () => Outcome): Outcome {
    const time = this.#time;
    if (time.faults.size === 0) return run();
    const left = this.#job.stopAt - time.now();
    const fault = [...time.faults].find(({ share }) => time.random.chance(share));
    const milliseconds = fault === undefined || left <= 0 ? 0 : this.#draw(fault.kind, task, left);
    if (fault === undefined || milliseconds === 0) return run();

    this.#counts.checks += 1;
    fault.onStruck(this.#member);
    time.spend(Math.min(milliseconds, left));
    if (fault.kind !== 'pause') this.#cpuTime += milliseconds;
    if (milliseconds >= left) throw HARD_STOP;
    return run();
  }

  /** Returns 0 if the fault passes this task by. */
  #draw(kind: HandlerFault['kind'], task: Task, left: number): number {
    const job = this.#job;
    const percent = (low: number, high: number): number =>
      (this.supervisor.timeout * this.#time.random.between(low, high)) / 100;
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
    // Any other failure would be a mistake of the definition, and after a pause the blame is
    // unclear.
    if (!isRequest(task.subject) || task.call?.effect !== undefined || job.wasPaused) return 0;
    job.isGuilty = true;
    return kind === 'stop' ? left : milliseconds;
  }

  #checkBlame({ kind, name, error }: TransactionReport): void {
    if (this.#job.isGuilty || !error?.message.includes(`LIMIT_EXCEEDED: ${TIMED_OUT}`)) return;
    throw new BrokenRule(
      'S33.blame',
      msg`${{ name: this.#member }} fails the ${kind} ${name} for its time, although it was only delayed`,
    );
  }
}
