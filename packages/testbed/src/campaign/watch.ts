/**
 * Monitors the runs of workers: reports long ones, and ends the worker of one that exceeds its time
 * limit. Only time during which this process was running counts, so that a sleeping machine causes
 * no false reports.
 */
import { EndlessCall, type Sample } from '../endless/probe.ts';
import { WorkerProbes } from '../endless/workers.ts';

/** Seconds after which a run is reported as slow: normally, and once the campaign is ending. */
const SLOW_SECONDS = 60;
const SLOW_SECONDS_AT_END = 5;
/** A run that takes so many times as long as any other may never end. */
const SUSPECT_FACTOR = 10;
/** Shorter runs are not probed, so that most campaigns need no inspector. */
const PROBED_SECONDS = 2;

export interface WatchOptions {
  /** Time limit of a unit, or Infinity. */
  readonly unitMilliseconds: number;
  /** Reports a slow unit. Called at most once per run. */
  readonly onLong: (unit: number, seconds: number) => void;
  /** Whether the campaign only waits for the last runs. */
  readonly isOver: () => boolean;
  /** Whether the runs are of a user's machine or protocol, whose code may never return. */
  readonly hasHandlers?: boolean;
}

export class WatchedRun {
  readonly unit: number;
  readonly threadId: number | undefined;
  readonly call = new EndlessCall();
  /** Names the handler that did not return, if the run was aborted for that. */
  endless: string | null = null;
  /** The line of the user's code at the latest sample. */
  position: string | undefined;
  /** Aborted when the run exceeds its time limit. */
  readonly overdue = new AbortController();
  readonly began = performance.now();
  /** Whole seconds that it has taken at least. The first tick may come at once. */
  seconds = -1;
  isReported = false;

  constructor(unit: number, threadId: number | undefined) {
    this.unit = unit;
    this.threadId = threadId;
  }
}

export class UnitWatch {
  readonly #options: WatchOptions;
  readonly #watched = new Set<WatchedRun>();
  readonly #timer: NodeJS.Timeout;
  #longestSeconds = 0;
  #probes: WorkerProbes | null = null;

  constructor(options: WatchOptions) {
    this.#options = options;
    this.#timer = setInterval(() => this.#tick(), 1000);
    this.#timer.unref();
  }

  begin(unit: number, threadId?: number): WatchedRun {
    const watched = new WatchedRun(unit, threadId);
    this.#watched.add(watched);
    return watched;
  }

  /** Returns the duration of the run, in ms. */
  end(watched: WatchedRun): number {
    const milliseconds = performance.now() - watched.began;
    this.#watched.delete(watched);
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
    this.#probes?.close();
    for (const watched of this.#watched) {
      if (watched.seconds >= SLOW_SECONDS_AT_END) this.#reportSlow(watched);
    }
  }

  #tick(): void {
    const { unitMilliseconds, isOver } = this.#options;
    const slow = isOver() ? SLOW_SECONDS_AT_END : SLOW_SECONDS;
    for (const watched of this.#watched) {
      watched.seconds += 1;
      if (watched.seconds >= slow) this.#reportSlow(watched);
      if (watched.seconds * 1000 >= unitMilliseconds) watched.overdue.abort();
    }

    const isLong = [...this.#watched].some(
      ({ seconds }) => seconds >= Math.min(PROBED_SECONDS, unitMilliseconds / 1000 - 2),
    );
    if (!isLong || !this.#options.hasHandlers || unitMilliseconds === Infinity) return;
    this.#probes ??= new WorkerProbes((sample) => this.#sampled(sample));
    this.#probes.ask();
  }

  #sampled(sample: Sample): void {
    const watched = [...this.#watched].find(({ threadId }) => threadId === sample.threadId);
    if (watched === undefined) return;
    watched.position = sample.position;
    watched.endless ??= watched.call.take(sample);
    if (watched.endless !== null) watched.overdue.abort();
  }

  #reportSlow(watched: WatchedRun): void {
    if (watched.isReported) return;
    watched.isReported = true;
    this.#options.onLong(watched.unit, watched.seconds);
  }
}
