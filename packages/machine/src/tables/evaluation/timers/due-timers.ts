/**
 * Counts how often each due timer has run without its deadline advancing. Many rows may share one
 * deadline, so only a high count shows that a timer stays due. The leader and the testbed each set
 * their own limit.
 */
import type { Outcome, Task } from '../executor.ts';

export class DueTimers {
  readonly #byName = new Map<string, { readonly at: number; runs: number }>();

  /**
   * Records a finished task. If the task shows that a deadline has not advanced, this returns the
   * count of its timer, and otherwise 0.
   */
  note({ kind, name, row }: Task, outcome: Outcome, now: number): number {
    const due = this.#byName.get(name);
    if (kind === 'timer' && due !== undefined) {
      // Any number of rows may share a deadline, as long as each run takes one of them away.
      const isProgress =
        row !== undefined && (outcome.failure !== null || !row.leavesWork(outcome.writes));
      due.runs = isProgress ? 0 : due.runs + 1;
      // The deadline of such a timer is computed only once for each entry.
      if (row !== undefined) return due.runs;
    }
    if (kind !== 'deadline' || outcome.failure !== null) return 0;
    const at = outcome.returned as number;
    if (at > now) this.#byName.delete(name);
    else if (due === undefined || at > due.at) this.#byName.set(name, { at, runs: 0 });
    else return due.runs;
    return 0;
  }

  /** The timer must be due. */
  resetCount(name: string): void {
    this.#byName.get(name)!.runs = 0;
  }

  counts(): number[] {
    return Array.from(this.#byName.values(), ({ runs }) => runs);
  }
}
