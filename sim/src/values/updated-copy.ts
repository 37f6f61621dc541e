/**
 * Copies a value that changes a little at a time. The copy shares its unchanged parts with the
 * previous one, so it allocates little, and a comparison of the two skips those parts.
 */
import {
  isDate,
  isMap,
  isRecord,
  isSet,
  temporalClassOf,
} from '../../../packages/codec/src/index.ts';
import { isSame } from './compare.ts';
import { copyOf, MAX_DEPTH } from './copy.ts';

/** Reading a field or an entry costs about as much as reading this many items of a list. */
const ENTRY_COST = 8;

/** `copy` equals `copyOf(value)`. `cost` is a measure of the work that it took. */
export function updatedCopy(previous: unknown, value: unknown): { copy: unknown; cost: number } {
  const above: object[] = [];
  let cost = 1;

  const update = (old: unknown, now: unknown): unknown => {
    if (typeof now !== 'object' || now === null) return typeof now === 'function' ? undefined : now;
    if (above.length >= MAX_DEPTH || above.includes(now)) return '…';
    above.push(now);
    const copy = updateObject(old, now);
    above.pop();
    return copy;
  };

  const updateList = (old: unknown[], now: readonly unknown[]): unknown[] => {
    cost += now.length;
    let copy = old.length === now.length ? old : old.slice(0, now.length);
    for (let at = 0; at < now.length; at += 1) {
      const item = update(old[at], now[at]);
      if (at < old.length && Object.is(item, old[at])) continue;
      if (copy === old) copy = old.slice();
      copy[at] = item;
    }
    return copy;
  };

  /** Returns null if the items are as before. */
  const changedItems = (old: Iterable<unknown>, now: Iterable<unknown>): unknown[] | null => {
    const before = [...old];
    const after = updateList(before, [...now]);
    cost += ENTRY_COST * after.length;
    return after === before ? null : after;
  };

  const updateMap = (old: Map<unknown, unknown>, now: Map<unknown, unknown>): unknown => {
    const keys = changedItems(old.keys(), now.keys());
    const values = changedItems(old.values(), now.values());
    if (keys === null && values === null) return old;
    const items = values ?? [...old.values()];
    return new Map((keys ?? [...old.keys()]).map((key, at) => [key, items[at]]));
  };

  const updateFields = (old: Record<string, unknown>, now: Record<string, unknown>): unknown => {
    const keys = Object.keys(now);
    cost += ENTRY_COST * keys.length;
    const values = keys.map((key) => update(old[key], now[key]));
    const isEqual =
      keys.length === Object.keys(old).length &&
      keys.every((key, at) => key in old && Object.is(old[key], values[at]));
    return isEqual ? old : Object.fromEntries(keys.map((key, at) => [key, values[at]]));
  };

  const updateObject = (old: unknown, now: object): unknown => {
    if (Array.isArray(now) || ArrayBuffer.isView(now))
      return updateList(
        Array.isArray(old) ? old : [],
        Array.isArray(now) ? now : Array.from(now as Uint8Array),
      );
    if (isMap(now)) return updateMap(isMap(old) ? old : new Map(), now);
    if (isSet(now)) {
      const known = isSet(old) ? old : new Set();
      const items = changedItems(known, now);
      return items === null ? known : new Set(items);
    }
    if (isDate(now)) return isSame(old, now) ? old : copyOf(now);
    if (temporalClassOf(now) !== undefined) return copyOf(now);
    return updateFields(isRecord(old) ? old : {}, now as Record<string, unknown>);
  };

  const copy = update(previous, value);
  return { copy, cost };
}
