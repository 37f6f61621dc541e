/**
 * Limits the search of a save to a few seconds. A busy host gets longer, to do some work at all.
 */
import type { Deadline } from '../../../testbed/src/index.ts';

/** These times are in ms. A search gets them once, and the shrinking of its finding again. */
const CPU_TIME = 3000;
const REAL_TIME = 10_000;

// A run replaces the clocks that the user's code sees.
const now = performance.now.bind(performance);
const cpuUsage = process.cpuUsage.bind(process);

export class SearchClock implements Deadline {
  /** The cost of the seed at the deadline, or null before that. */
  stoppedAt: number | null = null;
  #began = now();
  #cpu = cpuUsage();

  get elapsed(): number {
    return now() - this.#began;
  }

  hasPassed(cost: number): boolean {
    if (this.stoppedAt === null && this.elapsed >= CPU_TIME) {
      const { user, system } = cpuUsage(this.#cpu);
      if (this.elapsed >= REAL_TIME || (user + system) / 1000 >= CPU_TIME) this.stoppedAt = cost;
    }
    return this.stoppedAt !== null;
  }

  onFinding(): void {
    this.stoppedAt = null;
    this.#began = now();
    this.#cpu = cpuUsage();
  }
}
