/** Fair scheduling: of those who wait, the owner that has lately had the least time goes first. */
import { isCaller, operationOwnerOf, ownerOf } from './owner.ts';

/** Usage halves in each such period, in ms. */
const HALF_LIFE = 1000;
/** Owners with less usage keep their order of arrival, in ms. */
const FREE_USAGE = 50;
/**
 * A call of these ms counts for its operation too. Otherwise a crowd with one slow call each, as at
 * a sign-up, would never let others go first.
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

  /** Returns 0 for an owner that need not let others go first. */
  usageOf(operation: unknown, now: number): number {
    if (!this.#hasHeavyUser) return 0;
    this.#decay(now);
    // Without a caller the operation counts twice, so anonymous calls do not overtake those with
    // one.
    const usage = this.#heavyUsageOf(ownerOf(operation));
    return usage + this.#heavyUsageOf(operationOwnerOf(operation));
  }

  #heavyUsageOf(owner: string): number {
    const usage = this.#usage.get(owner) ?? 0;
    return usage < FREE_USAGE ? 0 : usage;
  }

  /** The order is made lazily, since a turn has time for only the first few of many items. */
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
