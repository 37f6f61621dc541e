/**
 * Monitors the units that workers run: reports long ones, and ends the worker of one that exceeds
 * its time limit. A worker in an endless loop cannot answer, so each records in shared memory when
 * a run begins and ends. Only time during which this process was running counts, so that a sleeping
 * machine causes no false reports.
 */
import type { CampaignTask } from './task.ts';

/** Duration in seconds after which a unit is reported, also when the campaign should be over. */
const LONG = 60;
const LONG_AT_THE_END = 5;

export interface WatchOptions {
  /** Time limit of a unit; Infinity: none. */
  readonly unitMilliseconds: number;
  /** A unit has been running for this many seconds; called at most once per run. */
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
      if (watched.seconds >= LONG_AT_THE_END) this.#name(watched);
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
      if (watched.seconds >= (isOver() ? LONG_AT_THE_END : LONG)) this.#name(watched);
      if (watched.seconds * 1000 >= unitMilliseconds) watched.giveUp();
    }
  }

  #name(watched: WatchedTask): void {
    const { running, seconds } = watched;
    if (running === null || watched.isNamed) return;
    watched.isNamed = true;
    this.#options.onLong(running, seconds);
  }
}

/**
 * The function with which a worker records its progress: a number for each unit, odd while it runs.
 */
export function markIn(pulse: Int32Array, { from }: CampaignTask): (unit: number) => void {
  return (unit) => void Atomics.add(pulse, unit - from, 1);
}

export class WatchedTask {
  readonly pulse: Int32Array;
  /** Duration of the current run, in seconds. */
  seconds = 0;
  isNamed = false;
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

  /** Null: between two runs. */
  get running(): number | null {
    const place = this.pulse.findIndex((marks) => marks % 2 === 1);
    return place < 0 ? null : this.#task.from + place;
  }

  /** Units that have finished a run and are not running. */
  get ended(): number[] {
    return [...this.pulse].flatMap((marks, place) =>
      marks > 0 && marks % 2 === 0 ? [this.#task.from + place] : [],
    );
  }

  tick(): void {
    const marks = this.pulse.reduce((sum, one) => sum + one, 0);
    const isSame = marks === this.#marks && this.running !== null;
    this.seconds = isSame ? this.seconds + 1 : 0;
    if (!isSame) this.isNamed = false;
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
