/**
 * The user's code shares a thread with Raft, so it gets a time budget. Once the budget is spent,
 * user code waits until the member has handled its messages. The kind of work that spent the
 * budget, such as reads, then goes to the back of the queue.
 *
 * If the state machine is not defined with tables, only its reads have a budget. After a handler
 * was forcibly stopped, the user's code is reloaded, and the budget counts as spent meanwhile.
 */
import type { RaftConfig } from '../../../core/src/index.ts';
import type { Evaluation } from '../contract/evaluation.ts';

/** One kind of work that runs the user's code. */
export interface Work {
  isDue(): boolean;
  run(): void;
}

/** In ms. */
const MAX_BUDGET = 20;
/** The budget is smaller where 20 ms would be a large part of the election timeout. */
const SHARE_OF_ELECTION_TIMEOUT = 1 / 16;
/** Each ms in which no code of the user runs restores this many ms of the budget. */
const REFILL_RATE = 8;
/** A pause is extended by this many ms at a time until a reload has ended. */
const RELOAD_POLL = 2;

type Machine = Pick<Evaluation, 'now' | 'isReloading'>;

export class Budget {
  /** Whether the user's code has to wait for a later tick. */
  isSpent = false;
  /** When the next tick is needed, on the local clock. */
  dueAt = Infinity;
  readonly #size: number;
  readonly #maxPause: number;
  readonly #machine: Machine;
  /** The part of the budget that was used at the time `#since`, in ms. */
  #used = 0;
  #since = 0;
  #isPausing = false;

  /** The machine's clock also advances during an input, which the local clock does not. */
  constructor({ electionTimeoutMin, heartbeatInterval }: RaftConfig, machine: Machine) {
    this.#size = Math.min(MAX_BUDGET, SHARE_OF_ELECTION_TIMEOUT * electionTimeoutMin);
    this.#maxPause = heartbeatInterval;
    this.#machine = machine;
  }

  /** The ms that are left for the work that is running. */
  get left(): number {
    if (this.#machine.isReloading()) return 0;
    return this.#size - this.#used - (this.#machine.now() - this.#since);
  }

  /** Runs the work that is due. The work that exhausts the budget moves to the end of `queue`. */
  spendOn(queue: Work[], at: number): boolean {
    if (this.isSpent) return false;
    let hasRun = false;
    for (const work of queue) {
      if (!work.isDue()) continue;
      hasRun = true;
      this.#advance(-REFILL_RATE);
      if (!this.#machine.isReloading()) work.run();
      this.#advance(1);
      if (this.#used < this.#size && !this.#machine.isReloading()) continue;
      this.isSpent = true;
      this.dueAt = at;
      queue.push(...queue.splice(queue.indexOf(work), 1));
      break;
    }
    return hasRun;
  }

  /**
   * Calls `run` now, even if the budget is spent. Use this for work that must finish before more
   * log entries can be applied.
   */
  charge(at: number, run: () => void): void {
    if (this.isSpent) run();
    else this.spendOn([{ isDue: () => true, run }], at);
  }

  #advance(rate: number): void {
    const now = this.#machine.now();
    this.#used = Math.max(0, this.#used + rate * (now - this.#since));
    this.#since = now;
  }

  /**
   * One tick begins the pause, and a later one ends it. A driver ticks once in a turn, so the
   * heartbeats of the first have gone out by the second.
   */
  onTick(at: number): void {
    if (at < this.dueAt) return;
    if (this.#isPausing && this.#machine.isReloading()) {
      this.dueAt = at + RELOAD_POLL;
      return;
    }
    this.#isPausing = !this.#isPausing;
    this.isSpent = this.#isPausing;
    const pause = Math.max(1, Math.min(Math.floor(this.#used / REFILL_RATE), this.#maxPause));
    this.dueAt = this.#isPausing ? at + pause : Infinity;
    this.#used = 0;
  }
}
