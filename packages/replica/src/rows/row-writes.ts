/**
 * Rows that changed, by name; null: deleted. When a range is read, they are put in order, and stay
 * so.
 */
import { firstFrom } from 'seedraft/codec';
import type { Row } from '../contract/rows.ts';

type RowWrite = readonly [name: string, row: Row | null];

export class RowWrites implements Iterable<RowWrite> {
  readonly #rows = new Map<string, Row | null>();
  /** Null: no range was read yet. */
  #names: string[] | null = null;

  get(name: string): Row | null | undefined {
    return this.#rows.get(name);
  }

  set(name: string, row: Row | null): void {
    if (this.#names !== null && !this.#rows.has(name)) {
      this.#names.splice(placeIn(this.#names, name), 0, name);
    }
    this.#rows.set(name, row);
  }

  /** Forgets all whose names begin with `prefix`. */
  drop(prefix: string): void {
    this.#names = null;
    for (const name of this.#rows.keys()) {
      if (name.startsWith(prefix)) this.#rows.delete(name);
    }
  }

  [Symbol.iterator](): Iterator<RowWrite> {
    return this.#rows.entries();
  }

  /** The first one from `name` on. */
  first(name: string): RowWrite | undefined {
    this.#names ??= [...this.#rows.keys()].sort();
    const found = this.#names[placeIn(this.#names, name)];
    return found === undefined ? undefined : [found, this.#rows.get(found)!];
  }
}

/** The first write from `name` on in several of these, of which the newest come first. */
export function firstOf(all: readonly RowWrites[], name: string): RowWrite | undefined {
  let first: RowWrite | undefined;
  for (const writes of all) {
    const found = writes.first(name);
    if (found !== undefined && (first === undefined || found[0] < first[0])) first = found;
  }
  return first;
}

function placeIn(names: readonly string[], name: string): number {
  return firstFrom(names.length, (at) => names[at]! < name);
}
