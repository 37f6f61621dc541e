/**
 * The leader's side of a definition with tables. The leader evaluates each entry on the applied
 * rows plus an overlay, which holds the writes of earlier entries until they are applied or
 * discarded.
 */

import type { EvaluatedEntry, EvaluationContext } from '../../../../replica/src/index.ts';
import type { AppliedRows } from '../rows/applied-rows.ts';
import { assertInvariant } from '../rows/invariant.ts';
import type { Write } from '../rows/layout.ts';
import { Overlay } from '../rows/overlay.ts';
import { Draft, type DraftContext } from './draft.ts';
import { Quota } from './quota.ts';
import { AT_ONCE, Scheduler } from './scheduler.ts';
import type { Supervised } from './supervised.ts';
import { FairShare } from './time/fair-share.ts';
import { TimerShare } from './timers/timer-share.ts';

export class Leader {
  /** Whether the last evaluation had to keep unique indexes that the code lacks. */
  keepsUnique = false;
  readonly #supervised: Supervised;
  readonly #applied: AppliedRows;
  #overlay: Overlay;
  /** The writes of each entry that is not applied, oldest first. */
  readonly #pending: (readonly Write[])[] = [];
  #time = 0;
  readonly #scheduler: Scheduler;
  readonly #share = new FairShare();
  readonly #timerShare = new TimerShare();

  constructor(supervised: Supervised, applied: AppliedRows) {
    this.#supervised = supervised;
    this.#applied = applied;
    this.#scheduler = new Scheduler(supervised);
    this.#overlay = new Overlay(applied, supervised.executor.tuning);
  }

  get dueAt(): number {
    return this.#scheduler.dueAt;
  }

  get migrationAt(): number {
    return this.#scheduler.migrationAt;
  }

  /** The catalog may be written at once, unless the last attempt failed. */
  get catalogDueAt(): number {
    return this.#scheduler.retryAt({ kind: 'catalog', name: '' });
  }

  usageOf(commands: readonly unknown[]): number {
    const now = this.#supervised.supervisor.now();
    return commands.reduce((most: number, one) => Math.max(most, this.#share.usageOf(one, now)), 0);
  }

  evaluate(
    proposals: readonly (readonly unknown[])[],
    {
      date,
      maxBytes,
      isFull,
      freeBytes,
      isRestored = false,
      budget = Infinity,
      overdue = [],
      paused = [],
      keepsUnique = false,
    }: EvaluationContext,
    changedIndexes: ReadonlySet<string>,
    uncheckedIndexes: ReadonlySet<string> | undefined,
  ): { entries: EvaluatedEntry[] } {
    const { executor } = this.#supervised;
    this.keepsUnique = keepsUnique;
    this.#time = Math.max(this.#time, this.#applied.head.date, date);
    const context = {
      view: this.#overlay,
      maxBytes,
      changedIndexes,
      uncheckedIndexes,
      paused,
      keepsUnique,
      executor,
      time: this.#time,
      quota: new Quota(this.#applied, isFull, freeBytes),
      isRestored: isRestored && this.#pending.length === 0,
      mayBeRestored: true,
      keysAt: this.#scheduler.keysAt,
      retryAt: (task) => this.#scheduler.retryAt(task),
      rowTimers: this.#scheduler.rowTimers,
      areTimersSlow: this.#scheduler.areTimersSlow,
    } satisfies DraftContext;

    const drafts: Draft[] = [];
    const timeout = this.#supervised.runJob(budget, this.#share, (job) => {
      let work = 0;
      for (const [at, commands] of proposals.entries()) {
        const timersAt = drafts.at(-1)?.dueAt ?? this.#scheduler.timersAt;
        const timerWork = this.#timerShare.workFor(commands, executor.tuning.timerWork);
        const draft = new Draft(context, commands, timersAt, timerWork);
        drafts.push(draft);
        draft.fill(job, overdue[at] === true);
        this.#timerShare.isBehind = draft.leavesTimers;
        for (const { outcome } of draft.steps)
          work += 1 + outcome!.rowsRead + outcome!.writes.length;
        // A migration records its progress after the job, so its entry must be the job's last.
        if (work >= executor.tuning.jobWork || draft.isMigrating || !job.hasBudget) return;
      }
    });
    if (timeout !== null) {
      // The overlay and the last draft may be half updated, so new ones take their place.
      const steps = drafts.pop()?.steps ?? [];
      this.#rebuild([...this.#pending, ...drafts.map(({ writes }) => writes)]);
      const draft = new Draft(
        { ...context, view: this.#overlay },
        proposals[drafts.length]!,
        AT_ONCE,
      );
      draft.adopt(steps, timeout);
      drafts.push(draft);
    }
    drafts.at(-1)!.finish();

    const entries = drafts.map((draft) => this.#close(draft));
    this.#scheduler.afterJob(drafts, this.#overlay, this.#time);
    return { entries };
  }

  #rebuild(entries: readonly (readonly Write[])[]): void {
    this.#overlay = new Overlay(this.#applied, this.#supervised.executor.tuning);
    for (const writes of entries) for (const write of writes) this.#overlay.put(write);
    this.#scheduler.rowTimers.rewind();
  }

  #close(draft: Draft): EvaluatedEntry {
    const { writes } = draft;
    this.#pending.push(writes);
    for (const step of draft.steps) this.#scheduler.afterStep(step, this.#time);
    return draft.toEntry(writes);
  }

  /** Removes the oldest pending entry from the overlay, once that entry has been applied. */
  settle(): void {
    this.#overlay.settle(this.#pending.shift()!);
  }

  /** `applied` are the names of the applied rows. */
  audit(applied: readonly string[]): void {
    this.#overlay.audit(this.#pending.flat(), applied);
  }

  /** Discards all pending entries except the oldest `kept`. */
  discard(kept: number): void {
    assertInvariant(kept <= this.#pending.length, 'only pending entries are kept');
    this.#pending.length = kept;
    this.#rebuild(this.#pending);
    this.#scheduler.forgetDeadlines();
  }

  /** Clears the retries and reported failures too, since the next leader keeps track of its own. */
  resign(): void {
    this.discard(0);
    this.#timerShare.isBehind = false;
    this.#scheduler.forgetFailures();
  }
}
