/** One worker thread of a campaign, as the main thread sees it. It has one task at a time. */

import { describeEndless } from '../endless/endless-call.ts';
import type { CampaignTask, ParsedWork } from './task.ts';
import type { TaskThread } from './task-thread.ts';
import { ENDLESS, failedUnit, type MeasuredResult } from './unit.ts';
import type { UnitWatch, WatchedRun } from './watch.ts';

export class CampaignWorker {
  readonly #thread: TaskThread;
  readonly #work: ParsedWork;
  readonly #watch: UnitWatch;
  #isLoaded = false;
  #isBusy = false;
  #lent: Promise<unknown> | undefined;
  isClosed = false;
  /** The duration of the last task. */
  milliseconds = 0;

  constructor(thread: TaskThread, work: ParsedWork, watch: UnitWatch) {
    this.#thread = thread;
    this.#work = work;
    this.#watch = watch;
  }

  /**
   * A run that hangs or kills its thread becomes a failed unit. Returns null if the task has no
   * result, or once the worker is closed.
   */
  async run(task: CampaignTask): Promise<MeasuredResult | null> {
    await this.#lent;
    if (this.isClosed) return null;
    this.#isBusy = true;
    let watched: WatchedRun | undefined;
    try {
      // The time to load code is not that of a run.
      if (!this.#isLoaded) await this.#thread.load(this.#work);
      if (this.isClosed) return null;
      this.#isLoaded = true;

      watched = this.#watch.begin(task.unit, this.#thread);
      return await this.#thread.run(task, watched.overdue.signal);
    } catch (error) {
      if (this.isClosed) return null;
      this.#isLoaded = false;

      const campaign = this.#work;
      if (!watched?.overdue.signal.aborted) {
        const handler = this.#thread.running?.name;
        if (!handler || watched === undefined)
          return failedUnit(campaign, task, `its worker died: ${String(error)}`);
        const message = `its worker died in ${handler}: ${String(error)}. The same handler would crash a real member too`;
        return { ...failedUnit(campaign, task, message, 'unfinished'), culprit: ENDLESS };
      }
      if (watched.endless !== null) {
        const message = describeEndless(watched.endless, watched.position);
        return { ...failedUnit(campaign, task, message, 'unfinished'), culprit: ENDLESS };
      }
      const at = watched.position === undefined ? '' : ` at ${watched.position}`;
      const why = this.#thread.exchange ? `: ${this.#thread.exchange}` : '';
      const message = `it had not ended after ${watched.seconds} s of real time, and was aborted${at}${why}`;
      return failedUnit(campaign, task, message, 'unfinished');
    } finally {
      this.#isBusy = false;
      this.milliseconds = watched === undefined ? 0 : this.#watch.end(watched);
    }
  }

  /** Lends the thread to `use`. The next run waits until `use` has finished. */
  async lend(use: (thread: TaskThread) => unknown): Promise<void> {
    this.#lent = Promise.resolve(use(this.#thread));
    await this.#lent;
  }

  /** Closes the worker. If a run is in progress, it is abandoned and its thread is terminated. */
  async close(): Promise<void> {
    this.isClosed = true;
    await (this.#isBusy ? this.#thread.close() : this.#lent);
  }
}
