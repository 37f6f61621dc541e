/** Evaluates entries as a leader does, on any rows, without a member and without a time limit. */
import { Draft, type DraftContext } from '../evaluation/draft.ts';
import { DryRun } from '../evaluation/dry-run.ts';
import type { Executor } from '../evaluation/executor.ts';
import { Supervised } from '../evaluation/supervised.ts';
import { RowTimers } from '../evaluation/timers/row-timers.ts';
import type { RowView } from '../rows/layout.ts';
import { Overlay } from '../rows/overlay.ts';

const NO_QUOTA = { refusalFor: (): null => null };
const noRetry = (): number => -Infinity;

export class LocalLeader {
  readonly #supervised: Supervised;
  readonly #maxBytes: number;

  /** `maxBytes` is the size limit of an entry. */
  constructor(executor: Executor, maxBytes: number) {
    this.#supervised = new Supervised(executor, () => {});
    this.#maxBytes = maxBytes;
  }

  /** Evaluates one entry without changing `rows`. `dueAt` comes from the previous entry. */
  evaluate(
    rows: RowView,
    commands: readonly unknown[],
    { time, changedIndexes }: Pick<DraftContext, 'time' | 'changedIndexes'>,
    dueAt: number,
  ): Pick<Draft, 'steps' | 'dueAt'> {
    const context: DraftContext = {
      view: new Overlay(rows, this.#supervised.executor.tuning),
      maxBytes: this.#maxBytes,
      changedIndexes,
      executor: this.#supervised.executor,
      time,
      quota: NO_QUOTA,
      isRestored: false,
      keysAt: Infinity,
      retryAt: noRetry,
      rowTimers: new RowTimers(this.#supervised.executor),
      areTimersSlow: false,
      paused: [],
    };
    const draft = new Draft(context, commands, dueAt);
    this.#supervised.runJob(Infinity, null, (job) => draft.fill(job, false));
    draft.finish();
    return draft;
  }

  /** Tries the migration until a row fails, and returns the indexes whose entries would change. */
  dryRun(rows: RowView, date: number): ReadonlySet<string> {
    const { version } = this.#supervised.executor.catalogOf(rows);
    const applied = Object.assign(new Overlay(rows), { head: { version, index: 0, date } });
    const dryRun = new DryRun(this.#supervised, applied);
    while (dryRun.hasWork) dryRun.step(this.#maxBytes);
    return dryRun.changedIndexes;
  }
}
