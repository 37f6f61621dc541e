/**
 * Counts how often each due timer has run without its deadline advancing. Many rows may share one
 * deadline, so only a high count shows that a timer stays due. The leader and the testbed each set
 * their own limit.
 */
import type { Outcome, Task } from './executor.ts';

export class DueTimers {
  readonly #byName = new Map<string, { readonly at: number; runs: number }>();

  /**
   * Records a finished task. If the task has computed a deadline that has not advanced, this
   * returns the count of its timer, and otherwise 0.
   */
  note({ kind, name }: Task, outcome: Outcome, now: number): number {
    const due = this.#byName.get(name);
    if (kind === 'timer' && due !== undefined) due.runs += 1;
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
