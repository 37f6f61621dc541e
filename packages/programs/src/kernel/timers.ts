/**
 * The timers of one thread, or of a machine's kernel. One fires per event, so that promises settle
 * between two callbacks. A timer never fires early by the clock that the program reads.
 */
import { EventQueue } from '../../../../sim/src/index.ts';
import { Context, type Scope } from './context.ts';

/** The return value of `setTimeout` and `setImmediate`. */
export class Timer {
  /**
   * Only the latest setting counts: `refresh` and `clearTimeout` leave outdated entries in the
   * queue, which are dropped when they come first.
   */
  generation = 0;
  #hasRef = true;
  #isWaiting = false;
  #isCleared = false;
  #number = 0;
  readonly #timers: Timers;
  readonly #action: () => void;
  readonly #context: Context | null;
  /** 0 for an immediate. */
  readonly delay: number;
  readonly isInterval: boolean;

  constructor(timers: Timers, delay: number, action: () => void, isInterval: boolean) {
    const { scope } = timers;
    this.#timers = timers;
    this.#action = action;
    this.#context = scope && new Context(delay === 0 ? 'Immediate' : 'Timeout', scope);
    this.delay = delay;
    this.isInterval = isInterval;
  }

  /** Node's name, which libraries read. */
  get _destroyed(): boolean {
    return !this.#isWaiting;
  }

  get _idleTimeout(): number {
    return this.#isCleared ? -1 : this.delay;
  }

  fire(): void {
    if (this.#context === null) this.#action();
    else this.#context.run(this.#action, this);
  }

  ref(): this {
    return this.#change(true, this.#isWaiting);
  }

  unref(): this {
    return this.#change(false, this.#isWaiting);
  }

  /** Marks the timer as pending or not, which decides whether it keeps the program running. */
  wait(isWaiting: boolean): this {
    if (this.#number !== 0) this.#timers.register(this.#number, isWaiting ? this : null);
    return this.#change(this.#hasRef, isWaiting);
  }

  #change(hasRef: boolean, isWaiting: boolean): this {
    const change = Number(hasRef && isWaiting) - Number(this.#hasRef && this.#isWaiting);
    this.#timers.holding += change;
    if (this.delay === 0) this.#timers.holdingImmediates += change;
    this.#hasRef = hasRef;
    this.#isWaiting = isWaiting;
    return this;
  }

  hasRef(): boolean {
    return this.#hasRef && (this.delay > 0 || this.#isWaiting);
  }

  refresh(): this {
    if (!this.#isCleared) this.#timers.start(this);
    return this;
  }

  close(): this {
    this.generation += 1;
    this.#isCleared = true;
    return this.wait(false);
  }

  [Symbol.toPrimitive](): number {
    this.#number ||= this.#timers.nextNumber();
    this.wait(this.#isWaiting);
    return this.#number;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

// Node's names, which programs see in stack traces and when they print a timer.
class Timeout extends Timer {}
class Immediate extends Timer {}

/** Node replaces longer delays by 1 ms. */
export const MAX_DELAY_MS = 2 ** 31 - 1;

/** After so many turns in a row with immediates, each further turn takes time. */
const FREE_TURNS = 200;
const TURN_MICROS = 100;

/** The thread that owns the timers. */
export interface TimerScope extends Scope {
  /** Lets time pass while code runs. */
  spend(micros: number): void;
}

export class Timers {
  /** Null for the kernel's timers. */
  readonly scope: TimerScope | null;
  readonly #now: () => number;
  readonly #queue = new EventQueue();
  /** The immediates of the next turn of the event loop. */
  #immediates: Timer[] = [];
  /** The remaining immediates of this turn, in reverse order. */
  #checking: Timer[] = [];
  /** Whether the event loop is in the phase of timers, which comes before that of immediates. */
  #isTimersPhase = true;
  #busyTurns = 0;
  /** No timer fires before this time, in ms. */
  #pausedUntil = 0;
  readonly #numbered = new Map<number, Timer>();
  #numbers = 0;
  /** The number of waiting timers that keep the program running, immediates included. */
  holding = 0;
  holdingImmediates = 0;

  /** `now` reads the host's monotonic clock, in microseconds. */
  constructor(now: () => number, scope: TimerScope | null = null) {
    this.#now = now;
    this.scope = scope;
  }

  /**
   * When the next timer is due, in whole milliseconds of the host's clock. Infinity if none is set.
   */
  get deadline(): number {
    return Math.max(this.#firstDue, this.#pausedUntil);
  }

  get #firstDue(): number {
    if (this.#immediates.length + this.#checking.length > 0) return Math.floor(this.#now() / 1000);
    const queue = this.#queue;
    while (queue.size > 0 && (queue.nextItem as Timer).generation !== queue.nextA) queue.pop();
    return queue.nextTime;
  }

  set(action: () => void, delay: unknown, isInterval = false): Timer {
    const asked = Number(delay);
    const ms = asked >= 1 && asked <= MAX_DELAY_MS ? Math.floor(asked) : 1;
    const timer = new Timeout(this, ms, action, isInterval);
    this.start(timer);
    return timer;
  }

  setImmediate(action: () => void): Timer {
    const timer = new Immediate(this, 0, action, false);
    this.#immediates.push(timer);
    return timer.wait(true);
  }

  start(timer: Timer): void {
    timer.wait(true).generation += 1;
    const due = Math.max(Math.ceil(this.#now() / 1000), this.#pausedUntil) + timer.delay;
    this.#queue.push(due, 0, timer.generation, 0, timer);
  }

  /** Holds back all timers, and keeps the thread alive, until the clock shows `micros`. */
  pause(micros: number): void {
    this.#pausedUntil = Math.ceil(micros / 1000);
    this.setImmediate(() => {});
  }

  /** Programs clear a timer by the object, or by its number. */
  find(timer: unknown): Timer | undefined {
    if (timer instanceof Timer) return timer;
    const isNumber = typeof timer === 'number' || typeof timer === 'string';
    return isNumber ? this.#numbered.get(Number(timer)) : undefined;
  }

  nextNumber(): number {
    this.#numbers += 1;
    return this.#numbers;
  }

  register(number: number, timer: Timer | null): void {
    if (timer === null) this.#numbered.delete(number);
    else this.#numbered.set(number, timer);
  }

  /** Called before a callback for I/O, after which Node runs immediates before timers. */
  polled(): void {
    this.#isTimersPhase = false;
  }

  /** Returns the next timer that is due, or null if there is none. */
  takeDue(): Timer | null {
    if (this.#pausedUntil > 0 && this.#now() < this.#pausedUntil * 1000) return null;
    for (;;) {
      const immediate = this.#checking.pop();
      if (immediate !== undefined) {
        if (immediate.generation === 0) return immediate.wait(false);
        continue;
      }

      const hasImmediates = this.#immediates.length > 0;
      if (!hasImmediates) this.#busyTurns = 0;
      if (this.#isTimersPhase || !hasImmediates) {
        const timer = this.#takeTimeout();
        this.#isTimersPhase = timer !== null;
        if (timer !== null || !hasImmediates) return timer;
      }
      this.#beginImmediates();
    }
  }

  #beginImmediates(): void {
    this.#checking = this.#immediates.reverse();
    this.#immediates = [];
    this.#isTimersPhase = true;
    this.#busyTurns += 1;
    // Otherwise a loop of immediates would stop the clock.
    if (this.#busyTurns > FREE_TURNS) this.scope?.spend(TURN_MICROS);
  }

  #takeTimeout(): Timer | null {
    const shown = Math.floor(this.#now() / 1000);
    while (this.#queue.nextTime <= shown) {
      this.#queue.pop();
      const timer = this.#queue.item as Timer;
      if (this.#queue.a !== timer.generation) continue;
      if (timer.isInterval) this.start(timer);
      else timer.wait(false);
      return timer;
    }
    return null;
  }
}
