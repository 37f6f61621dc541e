/**
 * Predicts which calls will be rejected, such as shipping an order that is not paid. It learns from
 * the shapes of the rows that earlier calls have named.
 */
import { Feature } from './feature.ts';
import type { DrawnCall } from './guide.ts';
import { idOfCaller, type Known } from './known.ts';
import type { Leaf } from './leaves.ts';

/** The share of hopeless calls that is sent all the same, since a forecast sees only some rows. */
const MIN_SHARE = 0.05;

export class Tally {
  readonly #root = new Feature();
  readonly #counts = new Map<Feature, { tried: number; succeeded: number }>();

  of(parts: readonly unknown[]): { tried: number; succeeded: number } {
    const key = this.#root.with(parts);
    return this.#counts.get(key) ?? this.#counts.getOrInsert(key, { tried: 0, succeeded: 0 });
  }
}

export class Forecast {
  readonly #tally = new Tally();

  /**
   * Returns the probability with which a call should be sent, and a function that takes its
   * outcome.
   */
  of(drawn: DrawnCall, known: Known): { readonly share: number; learn(isAccepted: boolean): void } {
    const [all, alike] = [this.#tally.of([drawn.call.f]), this.#tally.of(kindOfCall(drawn, known))];
    const expected = (alike.tried * (all.succeeded + 1)) / (all.tried + 2);
    const ratio = (alike.succeeded + 1) / (expected + 1);
    return {
      share: Math.max(MIN_SHARE, alike.succeeded === 0 ? ratio * ratio : 2 * ratio),
      learn(isAccepted) {
        for (const count of [all, alike]) {
          count.tried += 1;
          count.succeeded += Number(isAccepted);
        }
      },
    };
  }
}

function kindOfCall({ call: { f, caller }, free }: DrawnCall, known: Known): unknown[] {
  const rows = free.map(({ field, value }) => field.rowFor(value, known));
  const isInRows = (value: Leaf): boolean => rows.some((row) => row?.values.includes(value));
  const parts = free.map(({ field, value, isKey }, at) => {
    if (field.isLookedUp) return rows[at]?.shape ?? isKey;
    return field.innerColumns.length > 0 ? `${isKey} ${isInRows(value)}` : '';
  });
  // A call without free values is like one whose values tell nothing.
  const kinds = parts.length === 0 ? [''] : parts.filter((one, at) => parts.indexOf(one) === at);
  return [f, caller && isInRows(idOfCaller(caller)), ...kinds];
}
