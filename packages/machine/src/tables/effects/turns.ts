/**
 * Decides which due effect of one name gets the next free slot.
 *
 * The owner with the fewest running attempts goes next, and among equals the one that has waited
 * longest. A plain rotation would not do: an owner whose attempts hang would keep each slot that it
 * gets, and so end up with all of them. Within one owner, first attempts and retries alternate.
 */
import type { Owner } from '../built-in/effects.ts';
import { Line } from './line.ts';

interface Share<Item> {
  readonly owner: Owner;
  /** These lines are created on demand, since most owners need only one. */
  firstAttempts?: Line<Item>;
  retries?: Line<Item>;
  isRetryNext: boolean;
  running: number;
}

export class Turns<Item> {
  /** The owners that have due items or running attempts. */
  readonly #shares = new Map<Owner, Share<Item>>();
  /** The owners that have due items: those without a running attempt, and the others. */
  readonly #idle = new Line<Share<Item>>();
  readonly #busy = new Set<Share<Item>>();
  readonly #maxRunning: number;
  readonly #isHeld: (owner: Owner) => boolean;

  /**
   * An owner gets no turn while it has `maxRunning` attempts, or while `isHeld`. Call `reconsider`
   * when the latter changes.
   */
  constructor(maxRunning: number, isHeld: (owner: Owner) => boolean) {
    this.#maxRunning = maxRunning;
    this.#isHeld = isHeld;
  }

  reconsider(owner: Owner): void {
    this.#place(this.#shareOf(owner));
  }

  add(owner: Owner, isRetry: boolean, item: Item): void {
    const share = this.#shareOf(owner);
    const line = isRetry ? 'retries' : 'firstAttempts';
    share[line] ??= new Line();
    share[line].add(item);
    this.#place(share);
  }

  delete(owner: Owner, item: Item): void {
    const share = this.#shares.get(owner);
    if (share === undefined) return;
    share.firstAttempts?.delete(item);
    share.retries?.delete(item);
    this.#place(share);
  }

  /** Whether an owner without a running attempt has a due item. Its turn is then the next. */
  get hasIdleOwner(): boolean {
    return this.#idle.size > 0;
  }

  /** Removes and returns the item whose turn it is. */
  take(): Item | undefined {
    const share = this.#idle.shift() ?? this.#leastBusy();
    if (share === undefined) return undefined;
    const isRetry = share.isRetryNext ? Boolean(share.retries?.size) : !share.firstAttempts?.size;
    share.isRetryNext = !isRetry;
    const item = (isRetry ? share.retries : share.firstAttempts)!.shift();
    this.#busy.delete(share);
    this.#place(share);
    return item;
  }

  /** Call this with 1 when an attempt of the owner takes a slot, and with -1 when it frees it. */
  countRunning(owner: Owner, change: number): void {
    const share = this.#shareOf(owner);
    share.running += change;
    this.#place(share);
  }

  /** There are no more busy owners than slots. */
  #leastBusy(): Share<Item> | undefined {
    let least: Share<Item> | undefined;
    for (const share of this.#busy) if (share.running < (least?.running ?? Infinity)) least = share;
    return least;
  }

  #shareOf(owner: Owner): Share<Item> {
    let share = this.#shares.get(owner);
    if (share === undefined) {
      share = { owner, isRetryNext: false, running: 0 };
      this.#shares.set(owner, share);
    }
    return share;
  }

  #place(share: Share<Item>): void {
    const isWaiting = Boolean(share.firstAttempts?.size || share.retries?.size);
    const mayStart = isWaiting && share.running < this.#maxRunning && !this.#isHeld(share.owner);
    if (mayStart && share.running === 0) this.#idle.add(share);
    else this.#idle.delete(share);
    if (mayStart && share.running > 0) this.#busy.add(share);
    else this.#busy.delete(share);
    if (!isWaiting && share.running === 0) this.#shares.delete(share.owner);
  }
}
