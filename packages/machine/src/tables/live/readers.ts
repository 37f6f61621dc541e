/**
 * Finds the queries that have read a row. Each range is indexed by the common prefix of its two
 * bounds, which every name in the range shares. So a write is compared only with nearby ranges.
 */
import type { NameRange } from '../rows/layout.ts';
import { type ReadSet, sizeOf } from './read-set.ts';

export class Readers<Reader> {
  /** The total number of names and ranges in all read sets. */
  size = 0;
  readonly #byName = new Map<string, Set<Reader>>();
  /** The ranges, grouped first by the length of their prefix and then by the prefix itself. */
  readonly #byPrefix = new Map<number, Map<string, Map<NameRange, Reader>>>();

  add(reader: Reader, reads: ReadSet): void {
    this.size += sizeOf(reads);
    for (const name of reads.names) ensure(this.#byName, name, () => new Set()).add(reader);
    for (const range of reads.ranges) {
      const prefix = prefixOf(range);
      const prefixes = ensure(this.#byPrefix, prefix.length, () => new Map());
      ensure(prefixes, prefix, () => new Map()).set(range, reader);
    }
  }

  delete(reader: Reader, reads: ReadSet): void {
    this.size -= sizeOf(reads);
    for (const name of reads.names) remove(this.#byName, name, reader);
    for (const range of reads.ranges) {
      const prefix = prefixOf(range);
      const prefixes = this.#byPrefix.get(prefix.length)!;
      remove(prefixes, prefix, range);
      if (prefixes.size === 0) this.#byPrefix.delete(prefix.length);
    }
  }

  collect(name: string, found: Set<Reader>): void {
    for (const reader of this.#byName.get(name) ?? []) found.add(reader);
    for (const [length, prefixes] of this.#byPrefix) {
      for (const [[from, before], reader] of prefixes.get(name.slice(0, length)) ?? [])
        if (from <= name && name < before) found.add(reader);
    }
  }
}

function prefixOf([from, before]: NameRange): string {
  let length = 0;
  while (length < from.length && from[length] === before[length]) length += 1;
  return from.slice(0, length);
}

function ensure<K, V>(map: Map<K, V>, key: K, create: () => NoInfer<V>): V {
  if (!map.has(key)) map.set(key, create());
  return map.get(key)!;
}

function remove<Item>(
  map: Map<string, { delete(item: Item): void; size: number }>,
  key: string,
  item: Item,
): void {
  const items = map.get(key)!;
  items.delete(item);
  if (items.size === 0) map.delete(key);
}
