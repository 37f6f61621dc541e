/**
 * Fair scheduling: among waiting calls, the one whose owner has recently used the least time runs
 * first.
 */
import { isCaller, operationOwnerOf, ownerOf } from './owner.ts';

/** An owner's recorded usage halves every this many ms. */
const HALF_LIFE = 1000;
/** Owners that have used fewer ms than this are served in order of arrival. */
const FREE_USAGE = 50;
/**
 * A call that takes this many ms is charged to its operation as well as to its caller. Otherwise
 * many callers with one slow call each, such as a sign-up, would never yield to other calls.
 */
const SLOW_CALL = 5;

export class FairShare {
  readonly #usage = new Map<string, number>();
  #decayedAt = 0;
  /** While this is false, no owner needs to be looked up. */
  #hasHeavyUser = false;

  charge(operation: unknown, milliseconds: number, now: number): void {
    const owner = ownerOf(operation);
    this.#decay(now);
    this.#add(owner, milliseconds);
    if (milliseconds >= SLOW_CALL && isCaller(owner))
      this.#add(operationOwnerOf(operation), milliseconds);
  }

  #add(owner: string, milliseconds: number): void {
    if (owner === '') return;
    const usage = (this.#usage.get(owner) ?? 0) + milliseconds;
    this.#usage.set(owner, usage);
    this.#hasHeavyUser ||= usage >= FREE_USAGE;
  }

  /** Returns the recent usage in ms, or 0 if it is too low to affect the order. */
  usageOf(operation: unknown, now: number): number {
    if (!this.#hasHeavyUser) return 0;
    this.#decay(now);
    // An anonymous call is owned by its operation, whose usage therefore counts twice. That keeps
    // anonymous calls from overtaking authenticated ones.
    const usage = this.#heavyUsageOf(ownerOf(operation));
    return usage + this.#heavyUsageOf(operationOwnerOf(operation));
  }

  #heavyUsageOf(owner: string): number {
    const usage = this.#usage.get(owner) ?? 0;
    return usage < FREE_USAGE ? 0 : usage;
  }

  /** Yields the items by rising usage. It is lazy, since a turn may have time for only a few. */
  *inOrder<Item>(
    items: Iterable<Item>,
    operationOf: (item: Item) => unknown,
    now: number,
  ): Generator<Item> {
    const later: { readonly item: Item; readonly usage: number }[] = [];
    for (const item of items) {
      const usage = this.usageOf(operationOf(item), now);
      if (usage === 0) yield item;
      else later.push({ item, usage });
    }
    for (const { item } of later.sort((one, other) => one.usage - other.usage)) yield item;
  }

  #decay(now: number): void {
    const periods = Math.floor((now - this.#decayedAt) / HALF_LIFE);
    if (periods < 1) return;
    this.#decayedAt = now;
    this.#hasHeavyUser = false;
    for (const [owner, before] of this.#usage) {
      const usage = before / 2 ** periods;
      if (usage < 1) this.#usage.delete(owner);
      else this.#usage.set(owner, usage);
      this.#hasHeavyUser ||= usage >= FREE_USAGE;
    }
  }
}
