/**
 * Values that the machine knows, such as the ids that it has made: from its state, and from the
 * inputs and results of accepted operations. They come in rows, so that the fields of one input can
 * belong together, as the id and the owner of a lock do.
 */

import { isRecord } from '../../../../../sim/src/index.ts';
import { isMap, isObject, isSet } from '../../../../codec/src/index.ts';
import type { Below } from './pattern.ts';

export interface Known {
  readonly value: string | number | bigint;
  /** The field that holds it, or null for the key of an entry or an element of a collection. */
  readonly field: string | null;
}

/** A table whose rows are picked by their position, so that a pick does not cost all of them. */
export class PickableRows {
  readonly size: number;
  readonly at: (position: number) => readonly [key: unknown, row: unknown];

  constructor(size: number, at: PickableRows['at']) {
    this.size = size;
    this.at = at;
  }
}

/** Longer strings and larger amounts are not reused, since they could grow with each reuse. */
const MAX_TEXT = 100;
const MAX_AMOUNT = 10_000;
/** An object with more keys than this is treated as a map, not as a record with fields. */
const MAX_FIELDS = 24;
const MAX_STEPS = 8;
const STEM = 4;

/**
 * Walks from `root` along a random path, and collects the values that it passes. It prefers a
 * property whose name resembles `field`, such as `holds` for `holdId`.
 */
export function rowOf(root: unknown, field: string, below: Below): Known[] {
  const stem = field.slice(0, STEM).toLowerCase();
  const row: Known[] = [];
  const add = (value: unknown, name: string | null): void => {
    const isShort = typeof value === 'string' && value.length <= MAX_TEXT;
    if (isShort || typeof value === 'bigint' || Number.isSafeInteger(value)) {
      row.push({ value: value as Known['value'], field: name });
    }
  };

  let node = root;
  for (let step = 0; step < MAX_STEPS && isObject(node); step += 1) {
    if (isMap(node) || node instanceof PickableRows) {
      const [key, value] = pick<readonly [unknown, unknown]>(node, node.size, below) ?? [];
      add(key, null);
      node = value;
    } else if (isSet(node)) node = pick(node, node.size, below);
    else if (Array.isArray(node)) node = node[position(node.length, below)];
    else node = isRecord(node) ? enter(node, step === 0 ? stem : null, below, add) : undefined;
  }
  add(node, null);
  return row;
}

/**
 * Collects an object's values and keys, since it may be a record or a map, and returns a random
 * child. `stem` is the name prefix to prefer, and is null below the root.
 */
function enter(
  object: Record<string, unknown>,
  stem: string | null,
  below: Below,
  add: (value: unknown, field: string | null) => void,
): unknown {
  const keys = Object.keys(object);
  const inner = keys.filter((key) => isObject(object[key]));
  if (keys.length <= MAX_FIELDS) for (const key of keys) add(object[key], key);

  const isRoot = stem !== null;
  const alike =
    stem?.length === STEM ? inner.filter((key) => key.toLowerCase().startsWith(stem)) : [];
  const among = alike.length > 0 && below(4) > 0 ? alike : inner.length > 0 ? inner : keys;
  const key = among[isRoot ? below(among.length || 1) : position(among.length, below)];
  if (key === undefined) return undefined;
  if (!isRoot) {
    add(key, null);
    if (key === String(Number(key))) add(Number(key), null);
  }
  return inner.length > 0 ? object[key] : undefined;
}

/** Half of the picks are among the last entries, which are the newest and most likely active. */
function position(size: number, below: Below): number {
  if (size === 0) return 0;
  return below(2) === 0 ? below(size) : size - 1 - below(Math.min(size, 4));
}

function pick<T>(
  all: Iterable<T> | { at(position: number): T },
  size: number,
  below: Below,
): T | undefined {
  let left = position(size, below);
  if (!(Symbol.iterator in all)) return size === 0 ? undefined : all.at(left);
  for (const one of all) if (left-- === 0) return one;
  return undefined;
}

const IS_ID = /(^|_)id$|I[dD]$/;

/** Picks a value of the row for a field. It prefers a field of the same name, and then a key. */
export function knownFor(
  row: readonly Known[],
  { type, field, mayBeLarge }: { type: string; field: string; mayBeLarge: boolean },
  below: Below,
): Known['value'] | undefined {
  const isAnySize = mayBeLarge || type === 'string' || IS_ID.test(field);
  const fitting = row.filter(
    ({ value }) => typeof value === type && (isAnySize || Math.abs(Number(value)) <= MAX_AMOUNT),
  );
  const choices = [
    fitting.filter((one) => one.field === field),
    fitting.filter((one) => one.field === null || IS_ID.test(one.field)),
  ];
  const chosen = choices.find(({ length }) => length > 0 && below(4) > 0) ?? fitting;
  return chosen.length === 0 ? undefined : chosen[below(chosen.length)]!.value;
}
