/**
 * Changed rows by name, with null for a deletion. The names are sorted when a range is first read,
 * and kept sorted from then on.
 */
import { firstFrom } from '../../../basics/src/index.ts';
import type { Row } from '../contract/rows.ts';

type RowWrite = readonly [name: string, row: Row | null];

export class RowWrites implements Iterable<RowWrite> {
  readonly #rows = new Map<string, Row | null>();
  /** The sorted names, or null until a range is read. */
  #names: string[] | null = null;

  get(name: string): Row | null | undefined {
    return this.#rows.get(name);
  }

  set(name: string, row: Row | null): void {
    if (this.#names !== null && !this.#rows.has(name)) {
      this.#names.splice(positionIn(this.#names, name), 0, name);
    }
    this.#rows.set(name, row);
  }

  /** Forgets all whose names begin with `prefix`, and returns these names. */
  drop(prefix: string): readonly string[] {
    this.#names = null;
    const names = [...this.#rows.keys()].filter((name) => name.startsWith(prefix));
    for (const name of names) this.#rows.delete(name);
    return names;
  }

  /** See `StateMachine.auditCaches`. */
  audit(): string | null {
    const isSorted =
      this.#names === null || `${this.#names}` === `${[...this.#rows.keys()].sort()}`;
    return isSorted ? null : 'the order of the unwritten rows';
  }

  [Symbol.iterator](): Iterator<RowWrite> {
    return this.#rows.entries();
  }

  /** Returns the first write at or after `name`. */
  first(name: string): RowWrite | undefined {
    this.#names ??= [...this.#rows.keys()].sort();
    const found = this.#names[positionIn(this.#names, name)];
    return found === undefined ? undefined : [found, this.#rows.get(found)!];
  }
}

/** Returns the first write at or after `name` in several sets, which are given newest first. */
export function firstOf(all: readonly RowWrites[], name: string): RowWrite | undefined {
  let first: RowWrite | undefined;
  for (const writes of all) {
    const found = writes.first(name);
    if (found !== undefined && (first === undefined || found[0] < first[0])) first = found;
  }
  return first;
}

function positionIn(names: readonly string[], name: string): number {
  return firstFrom(names.length, (at) => names[at]! < name);
}
