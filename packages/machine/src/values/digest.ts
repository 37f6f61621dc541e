/**
 * The digest of a storable value. It covers what a handler can observe, the order of keys and
 * entries included, but not which objects are shared.
 */
import { type Digest, Hash64 } from 'seedraft/codec';
import { assertStorable } from './storable.ts';

/** Throws UnstorableError. */
export function digestOfState(state: unknown): Digest {
  assertStorable(state, 'state');
  const hash = new Hash64();
  add(hash, state);
  return hash.digest();
}

function add(hash: Hash64, value: unknown): void {
  if (typeof value === 'string') hash.word(1).text(value);
  // NaN has many bit patterns, and engines differ in which they make.
  else if (typeof value === 'number' && !Number.isNaN(value)) hash.word(2).number(value);
  else if (typeof value !== 'object' || value === null) hash.word(3).text(String(value));
  else if (value instanceof Date) hash.word(4).number(value.getTime());
  else if (value instanceof Uint8Array) hash.word(5).bytes(value);
  else if (Array.isArray(value)) addAll(hash.word(6), value);
  else if (value instanceof Set) addAll(hash.word(7), value);
  else if (value instanceof Map) addEntries(hash.word(8), value);
  else if (ArrayBuffer.isView(value)) {
    addAll(hash.word(9).text(value.constructor.name), value as Int8Array);
  } else addEntries(hash.word(10), Object.entries(value));
}

function addAll(hash: Hash64, values: Iterable<unknown>): void {
  for (const value of values) add(hash, value);
  hash.word(0);
}

function addEntries(hash: Hash64, entries: Iterable<readonly [unknown, unknown]>): void {
  for (const [key, value] of entries) {
    add(hash, key);
    add(hash, value);
  }
  hash.word(0);
}
