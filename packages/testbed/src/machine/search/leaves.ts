/** Visits and replaces the scalar values inside inputs, results and rows. */

import { isRecord } from '../../../../../sim/src/index.ts';
import { isDate, isMap, isSet } from '../../../../codec/src/index.ts';
import { setField } from '../inputs/json-schema.ts';

export type Leaf = string | number | bigint | Date;
type Visit = (leaf: Leaf, field: string, parent: string) => void;

const MAX_DEPTH = 6;
/** Only this many items at the end of a collection are visited. */
const MAX_ITEMS = 8;
const FIELD_NAME = /^[A-Za-z_$]{2,32}\d?$/;

export const isLeaf = (value: unknown): value is Leaf =>
  typeof value === 'string' ||
  typeof value === 'number' ||
  typeof value === 'bigint' ||
  isDate(value);

/** A key that does not look like a field name is treated as data, as in a dictionary. */
export const isFieldName = (key: string): boolean => FIELD_NAME.test(key);

/** Whether a field is a part of a key, which is named `#0`, or is named like an id. */
export const isIdField = (field: string): boolean =>
  field[0] === '#' || field.endsWith('Id') || field === 'id' || field.endsWith('_id');

/** `field` is the name of the nearest property above a leaf, and `parent` that of the next. */
export function visitLeaves(
  value: unknown,
  field: string,
  visit: Visit,
  parent = '',
  depth = 0,
): void {
  if (isLeaf(value)) visit(value, field, parent);
  else if (typeof value !== 'object' || value === null || depth === MAX_DEPTH) return;
  else if (Array.isArray(value) || isSet(value) || isMap(value)) {
    const items: unknown[] = Array.isArray(value) ? value : [...value];
    for (let at = Math.max(0, items.length - MAX_ITEMS); at < items.length; at += 1)
      visitLeaves(items[at], field, visit, parent, depth + 1);
  } else if (isRecord(value)) {
    for (const key of Object.keys(value)) {
      const isName = isFieldName(key);
      if (!isName) visit(key, field, parent);
      visitLeaves(value[key], isName ? key : field, visit, field, depth + 1);
    }
  }
}

export function mapLeaves(
  value: unknown,
  field: string,
  replace: (leaf: Leaf, field: string) => unknown,
  depth = 0,
): unknown {
  if (isLeaf(value)) return replace(value, field);
  if (depth === MAX_DEPTH) return value;
  const inner = (item: unknown): unknown => mapLeaves(item, field, replace, depth + 1);
  if (Array.isArray(value)) return value.map(inner);
  if (isSet(value)) return new Set(Array.from(value, inner));
  if (isMap(value)) return new Map(Array.from(value, inner) as [unknown, unknown][]);
  if (!isRecord(value)) return value;
  const mapped: Record<string, unknown> = {};
  for (const key of Object.keys(value)) {
    if (isFieldName(key)) setField(mapped, key, mapLeaves(value[key], key, replace, depth + 1));
    else setField(mapped, String(replace(key, field)), inner(value[key]));
  }
  return mapped;
}

/** The first letters of a name's last word, by which `newOwnerId` matches `owners`. */
export function stemOf(name: string): string {
  const word = /[A-Z]?[a-z]*$/.exec(name.replace(/(_ids?|I[dD]s?|^ids?)$/, ''))![0];
  return word.replace(/s$/, '').slice(0, 4).toLowerCase();
}
