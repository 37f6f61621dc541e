/**
 * Logs delays: the first of a kind at once, and those that follow as one line for each period. The
 * periods grow while the delays go on, so that a slow night leaves few lines.
 */
import type { Cancel, Clock } from '../runtime/clock.ts';

export interface Delay {
  readonly kind: 'stall' | 'write' | 'answer' | 'silence';
  readonly milliseconds: number;
  readonly sentence: string;
}

interface Period {
  readonly beganAt: number;
  readonly cancel: Cancel;
  count: number;
  total: number;
  longest: Delay | null;
}

const FIRST_PERIOD_MS = 10_000;
const MAX_PERIOD_MS = 300_000;

export const seconds = (ms: number): string =>
  ms < 100 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;

export class DelayLog {
  readonly #clock: Clock;
  readonly #log: (delay: Delay) => void;
  readonly #periods = new Map<string, Period>();

  constructor(clock: Clock, log: (delay: Delay) => void) {
    this.#clock = clock;
    this.#log = log;
  }

  /** Delays are summed up together if they have the same kind and `subject`. */
  add(delay: Delay, subject: string | number = ''): void {
    const key = `${delay.kind} ${subject}`;
    const period = this.#periods.get(key);
    if (period === undefined) {
      this.#begin(key, FIRST_PERIOD_MS);
      this.#log(delay);
      return;
    }
    period.count += 1;
    period.total += delay.milliseconds;
    if (delay.milliseconds > (period.longest?.milliseconds ?? 0)) period.longest = delay;
  }

  /** Logs what is still to be summed up. */
  stop(): void {
    for (const key of [...this.#periods.keys()]) this.#end(key);
  }

  #begin(key: string, length: number): void {
    const cancel = this.#clock.after(length, () => {
      if (this.#end(key)) this.#begin(key, Math.min(2 * length, MAX_PERIOD_MS));
    });
    const beganAt = this.#clock.now();
    this.#periods.set(key, { beganAt, cancel, count: 0, total: 0, longest: null });
  }

  /** Returns whether the period had delays. */
  #end(key: string): boolean {
    const { beganAt, cancel, count, total, longest } = this.#periods.get(key)!;
    cancel();
    this.#periods.delete(key);
    if (longest === null) return false;
    const within = `in the last ${Math.round((this.#clock.now() - beganAt) / 1000) || 1} s`;
    // Other delays overlap, so their total means nothing.
    const inAll = longest.kind === 'stall' ? `, ${seconds(total)} in all` : '';
    const sum =
      count === 1 ? `once more ${within}` : `${count} more times ${within}${inAll}; the longest`;
    this.#log({ ...longest, sentence: `${sum}: ${longest.sentence}` });
    return true;
  }
}
