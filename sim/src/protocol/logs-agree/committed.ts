/**
 * The first entry that any member has committed at each index, to which all others must be equal.
 */
import { isDate, isMap, isRecord, isSet } from '../../../../packages/codec/src/index.ts';
import { isSame } from '../../values/compare.ts';
import { copyOf, sorted } from '../../values/copy.ts';
import { shown } from '../../values/show.ts';
import { LogsDiffer, type SeenEntry } from '../../violations/conflict.ts';

type Witness = Pick<SeenEntry, 'member' | 'steps'>;
type Fields = Readonly<Record<string, unknown>>;

export class Committed {
  readonly #rule: string;
  readonly #first = new Map<unknown, SeenEntry>();

  constructor(rule: string) {
    this.#rule = rule;
  }

  /**
   * Records a committed entry. Throws a violation if a different one was committed at its index.
   */
  add({ member, steps }: Witness, index: unknown, place: unknown, entry: unknown): void {
    const key = typeof index === 'object' ? shown(index, Infinity) : index;
    const first = this.#first.get(key);
    if (first !== undefined && hasValue(entry, first.value)) return;

    const later = { member, steps, place: copyOf(place), value: copyOf(entry) };
    if (first !== undefined)
      throw new LogsDiffer(this.#rule, { index: `index ${shown(index)}`, entries: [first, later] });
    this.#first.set(key, later);
  }
}

/**
 * Compares an entry with a result of `copyOf`. Ignores classes, undefined fields, and the order of
 * fields and of the items in a Map or a Set.
 */
export function hasValue(value: unknown, copy: unknown): boolean {
  if (typeof value !== 'object' || value === null)
    return value === copy || Object.is(copyOf(value), copy);
  // `copyOf` replaces a cyclic reference by this marker.
  if (typeof copy !== 'object' || copy === null) return copy === '…';

  if (Array.isArray(value) || ArrayBuffer.isView(value)) {
    const items = value as readonly unknown[];
    if (!Array.isArray(copy) || items.length !== copy.length) return false;
    for (let at = 0; at < items.length; at += 1) if (!hasValue(items[at], copy[at])) return false;
    return true;
  }
  if (isRecord(copy) && (isRecord(value) || !(isMap(value) || isSet(value) || isDate(value))))
    return hasFields(value as Fields, copy);
  return isSame(sorted(copyOf(value), 'everything'), sorted(copy, 'everything'));
}

function hasFields(value: Fields, copy: Fields): boolean {
  let unmatched = 0;
  // biome-ignore lint/suspicious/noForIn: the result does not depend on the order of fields.
  for (const key in value) {
    const field = value[key];
    if (field !== copy[key] && !hasValue(field, copy[key])) return false;
    if (copy[key] !== undefined) unmatched += 1;
  }
  // biome-ignore lint/suspicious/noForIn: the result does not depend on the order of fields.
  for (const key in copy) if (copy[key] !== undefined) unmatched -= 1;
  return unmatched === 0;
}
