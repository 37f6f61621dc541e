/**
 * Monitors the runs of workers: reports long ones, and ends the worker of one that exceeds its time
 * limit. Only time during which this process was running counts, so that a sleeping machine causes
 * no false reports.
 */
import { EndlessCall } from '../endless/endless-call.ts';
import { probeWorker } from '../endless/workers.ts';
import type { TaskThread } from './task-thread.ts';

/** Seconds after which a run is reported as slow: normally, and once the campaign is ending. */
const SLOW_SECONDS = 60;
const SLOW_SECONDS_AT_END = 5;
/** A run that takes so many times as long as any other may never end. */
const SUSPECT_FACTOR = 10;
/** A run is aborted without its line if its worker has not answered the probe by then. */
const PROBE_SECONDS = 5;

export interface WatchOptions {
  /** Time limit of a unit, or Infinity. */
  readonly unitMilliseconds: number;
  /** Reports a slow unit. Called at most once per run. */
  readonly onLong: (unit: number, seconds: number, exchange?: string | null) => void;
  /** Whether the campaign only waits for the last runs. */
  readonly isOver: () => boolean;
  /** Whether the runs are of a user's machine or protocol, whose code may never return. */
  readonly hasHandlers?: boolean;
}

export class WatchedRun {
  readonly unit: number;
  readonly thread: TaskThread | undefined;
  readonly call = new EndlessCall();
  /** Names the handler that did not return, if the run was aborted for that. */
  endless: string | null = null;
  /** The line of the user's code at which the run was aborted. */
  position: string | undefined;
  /** This is set once the run is to be aborted, and waits only for its position. */
  probe: { readonly untilSeconds: number; readonly cancel: () => void } | null = null;
  /** Aborted when the run exceeds its time limit. */
  readonly overdue = new AbortController();
  readonly began = performance.now();
  /** Whole seconds that it has taken at least. The first tick may come at once. */
  seconds = -1;
  isReported = false;

  constructor(unit: number, thread: TaskThread | undefined) {
    this.unit = unit;
    this.thread = thread;
  }
}

export class UnitWatch {
  readonly #options: WatchOptions;
  readonly #watched = new Set<WatchedRun>();
  readonly #timer: NodeJS.Timeout;
  #longestSeconds = 0;

  constructor(options: WatchOptions) {
    this.#options = options;
    this.#timer = setInterval(() => this.#tick(), 1000);
    this.#timer.unref();
  }

  begin(unit: number, thread?: TaskThread): WatchedRun {
    const watched = new WatchedRun(unit, thread);
    this.#watched.add(watched);
    return watched;
  }

  /** Returns the duration of the run, in ms. */
  end(watched: WatchedRun): number {
    const milliseconds = performance.now() - watched.began;
    this.#watched.delete(watched);
    watched.probe?.cancel();
    this.#longestSeconds = Math.max(this.#longestSeconds, milliseconds / 1000);
    return milliseconds;
  }

  /** Whether a run seems to hang. To abandon it would hide that. */
  get hasSuspect(): boolean {
    const limit = Math.max(SLOW_SECONDS_AT_END, SUSPECT_FACTOR * this.#longestSeconds);
    return [...this.#watched].some(({ seconds }) => seconds >= limit);
  }

  /** Reports the long runs among those that are abandoned. */
  close(): void {
    clearInterval(this.#timer);
    for (const watched of this.#watched) {
      watched.probe?.cancel();
      if (watched.seconds >= SLOW_SECONDS_AT_END) this.#reportSlow(watched);
    }
  }

  #tick(): void {
    const { unitMilliseconds, isOver } = this.#options;
    const slow = isOver() ? SLOW_SECONDS_AT_END : SLOW_SECONDS;
    for (const watched of this.#watched) {
      watched.seconds += 1;
      if (watched.seconds >= slow) this.#reportSlow(watched);
      if (unitMilliseconds === Infinity) continue;
      const running = watched.thread?.running;
      if (running !== undefined) watched.endless ??= watched.call.take(running);
      if (watched.endless !== null || watched.seconds * 1000 >= unitMilliseconds)
        this.#abort(watched);
    }
  }

  #abort(watched: WatchedRun): void {
    const { thread, seconds, overdue } = watched;
    if (thread?.id !== undefined && this.#options.hasHandlers) {
      watched.probe ??= {
        untilSeconds: seconds + PROBE_SECONDS,
        cancel: probeWorker(thread.id, (sample) => {
          watched.position = sample?.position;
          overdue.abort();
        }),
      };
    }
    if (seconds >= (watched.probe?.untilSeconds ?? 0)) overdue.abort();
  }

  #reportSlow(watched: WatchedRun): void {
    if (watched.isReported) return;
    watched.isReported = true;
    this.#options.onLong(watched.unit, watched.seconds, watched.thread?.exchange);
  }
}
