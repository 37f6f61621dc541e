/**
 * A clock that stands still while the member does not run. Whatever blames a disk, a link, a peer
 * or a client for being slow reads this one, so that it does not charge them the member's own lost
 * time. Leases, elections, sessions and locks must never read it: time passes for the others.
 */
import type { Cancel, Clock } from './clock.ts';
import { cpuTime, cpuWaitTime } from './cpu-time.ts';

/** A time in which the event loop did not turn. All are ms. */
export interface Stall {
  readonly milliseconds: number;
  /** How long the thread was on a CPU meanwhile. */
  readonly ran: number;
  /** How long it waited for one, or null if the system does not tell. */
  readonly waited: number | null;
}

type Usage = Omit<Stall, 'milliseconds'>;

/** A timer reads the clock this often, in ms, so a longer gap between two readings is a stall. */
const PERIOD_MS = 100;
const MAX_GAP_MS = 1.5 * PERIOD_MS;
const KEPT_STALLS = 64;

export class RunningClock implements Clock {
  readonly #host: Clock;
  readonly #readUsage: () => Usage;
  /** The host's time at the last reading. */
  #readAt = 0;
  #lost = 0;
  #usage: Usage = { ran: 0, waited: null };
  readonly #recent: { readonly endedAt: number; readonly milliseconds: number }[] = [];
  #onStall: ((stall: Stall) => void) | null = null;
  #cancel: Cancel = () => {};

  constructor(host: Clock, readUsage = readThreadUsage) {
    this.#host = host;
    this.#readUsage = readUsage;
  }

  /** Before this call and after `stop`, no time is left out. */
  start(onStall: (stall: Stall) => void): void {
    this.now();
    this.#onStall = onStall;
    this.#sample();
  }

  stop(): void {
    this.#onStall = null;
    this.#cancel();
  }

  now(): number {
    return Math.floor(this.convert(performance.now()));
  }

  /**
   * Converts a fresh reading of the host's clock. Any reading notices a stall, since other timers
   * and inputs may come before this clock's own timer.
   */
  convert(at: number): number {
    const gap = at - this.#readAt;
    if (gap > 0) this.#readAt = at;
    if (gap > MAX_GAP_MS && this.#onStall !== null) this.#noteStall(gap);
    return this.#readAt - this.#lost;
  }

  /** Calls `action` once the member has run for `delay` ms, unless cancelled. */
  after(delay: number, action: () => void): Cancel {
    const dueAt = this.now() + delay;
    const lostBefore = this.#lost;
    let cancel = this.#host.after(delay, () => {
      const left = dueAt - this.now();
      if (this.#lost > lostBefore && left > 0) cancel = this.after(left, action);
      else action();
    });
    return () => cancel();
  }

  /** The ms that the thread has waited for a CPU so far, also in waits too short to be stalls. */
  get cpuWait(): number {
    return this.#usage.waited ?? 0;
  }

  /** Returns the total length of the stalls that ended in the last `period` ms. */
  stalledWithin(period: number): number {
    const stalls = this.#recent.filter(({ endedAt }) => endedAt > this.#readAt - period);
    return stalls.reduce((sum, { milliseconds }) => sum + milliseconds, 0);
  }

  #sample(): void {
    this.#cancel = this.#host.after(PERIOD_MS, () => this.#sample());
    this.now();
    this.#usage = this.#readUsage();
  }

  #noteStall(milliseconds: number): void {
    // One period counts as running, so that timeouts still expire on a host that always stalls.
    this.#lost += milliseconds - PERIOD_MS;
    if (this.#recent.push({ endedAt: this.#readAt, milliseconds }) > KEPT_STALLS)
      this.#recent.shift();
    const before = this.#usage;
    const { ran, waited } = this.#readUsage();
    this.#usage = { ran, waited };
    this.#onStall?.({
      milliseconds,
      ran: Math.min(ran - before.ran, milliseconds),
      waited: waited === null ? null : Math.min(waited - (before.waited ?? 0), milliseconds),
    });
  }
}

const readThreadUsage = (): Usage => ({ ran: cpuTime(), waited: cpuWaitTime() });
