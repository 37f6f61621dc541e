/**
 * Monitors the units that workers run: reports long ones, and ends the worker of one that exceeds
 * its time limit. A worker in an endless loop cannot answer, so each records in shared memory when
 * a run begins and ends. Only time during which this process was running counts, so that a sleeping
 * machine causes no false reports.
 */
import type { CampaignTask } from './task.ts';

/** Seconds after which a unit is reported as slow: normally, and once the campaign is ending. */
const SLOW_SECONDS = 60;
const SLOW_SECONDS_AT_END = 5;

export interface WatchOptions {
  /** Time limit of a unit, or Infinity. */
  readonly unitMilliseconds: number;
  /** Reports a slow unit. Called at most once per run. */
  readonly onLong: (unit: number, seconds: number) => void;
  /** Whether the campaign only waits for the last runs. */
  readonly isOver: () => boolean;
}

export class UnitWatch {
  readonly #options: WatchOptions;
  readonly #watched = new Set<WatchedTask>();
  readonly #timer: NodeJS.Timeout;

  constructor(options: WatchOptions) {
    this.#options = options;
    this.#timer = setInterval(() => this.#tick(), 1000);
    this.#timer.unref();
  }

  begin(task: CampaignTask): WatchedTask {
    const watched = new WatchedTask(task);
    this.#watched.add(watched);
    return watched;
  }

  end(watched: WatchedTask): void {
    this.#watched.delete(watched);
  }

  /** Ends all busy workers, and reports the long runs among them. */
  interrupt(): void {
    for (const watched of this.#watched) {
      if (watched.seconds >= SLOW_SECONDS_AT_END) this.#reportSlow(watched);
      watched.abort();
    }
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #tick(): void {
    const { unitMilliseconds, isOver } = this.#options;
    for (const watched of this.#watched) {
      watched.tick();
      if (watched.seconds >= (isOver() ? SLOW_SECONDS_AT_END : SLOW_SECONDS))
        this.#reportSlow(watched);
      if (watched.seconds * 1000 >= unitMilliseconds) watched.giveUp();
    }
  }

  #reportSlow(watched: WatchedTask): void {
    const { running, seconds } = watched;
    if (running === null || watched.isReported) return;
    watched.isReported = true;
    this.#options.onLong(running, seconds);
  }
}

/**
 * Returns the function with which a worker marks progress: a counter per unit, odd while it runs.
 */
export function progressMarker(pulse: Int32Array, { from }: CampaignTask): (unit: number) => void {
  return (unit) => void Atomics.add(pulse, unit - from, 1);
}

export class WatchedTask {
  readonly pulse: Int32Array;
  /** Duration of the current run, in seconds. */
  seconds = 0;
  isReported = false;
  /** The unit that exceeded its time limit. */
  overdue: number | null = null;
  readonly #task: CampaignTask;
  readonly #abort = new AbortController();
  #marks = 0;

  constructor(task: CampaignTask) {
    this.#task = task;
    const units = task.to - task.from;
    this.pulse = new Int32Array(new SharedArrayBuffer(units * Int32Array.BYTES_PER_ELEMENT));
  }

  /** Aborted when the worker must end. */
  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** The running unit, or null between two runs. */
  get running(): number | null {
    const index = this.pulse.findIndex((marks) => marks % 2 === 1);
    return index < 0 ? null : this.#task.from + index;
  }

  /** Units that have finished a run and are not running. */
  get ended(): number[] {
    return [...this.pulse].flatMap((marks, index) =>
      marks > 0 && marks % 2 === 0 ? [this.#task.from + index] : [],
    );
  }

  tick(): void {
    const marks = this.pulse.reduce((sum, one) => sum + one, 0);
    const isSame = marks === this.#marks && this.running !== null;
    this.seconds = isSame ? this.seconds + 1 : 0;
    if (!isSame) this.isReported = false;
    this.#marks = marks;
  }

  giveUp(): void {
    this.overdue = this.running;
    if (this.overdue !== null) this.abort();
  }

  abort(): void {
    this.#abort.abort();
  }
}
