/**
 * Lists the keys of a namespace in one order, as a step of a transaction sees them: those of the
 * table, merged with those that earlier steps have written, and without those that they have
 * deleted. A page costs no more after many steps than after few.
 */
import { isBefore, KeyOrder } from '../storage/key-order.ts';
import type { Entry } from '../storage/table.ts';

interface Keyed {
  readonly key: string;
}

/** Lists the table's items from the start of the page on, or from near the key `last` on. */
type Stored<Item> = (last?: string) => Iterable<Item>;

interface TableFacts {
  /** Whether a step has deleted all keys that the table has. */
  readonly isFlushed: boolean;
  /** A table on disk can list only from the start of a page, since nothing else is loaded. */
  readonly isOnDisk: boolean;
}

export class DraftOrder {
  readonly #rankOf: (key: string) => number;
  readonly #changed: ReadonlyMap<string, Entry | undefined>;
  readonly #table: TableFacts;
  readonly #written: KeyOrder;
  /** For a deleted key of the table, a later one up to which steps have changed all its keys. */
  readonly #changedUpTo = new Map<string, string>();

  /** `changed` has the keys that steps have written, and with undefined those that they deleted. */
  constructor(
    rankOf: (key: string) => number,
    changed: ReadonlyMap<string, Entry | undefined>,
    table: TableFacts,
  ) {
    this.#rankOf = rankOf;
    this.#changed = changed;
    this.#table = table;
    const written = [...changed.keys()].filter((key) => changed.get(key) !== undefined);
    this.#written = new KeyOrder(rankOf, written);
  }

  /** Call it when a key is first written, or is deleted after that. */
  setWritten(key: string, isWritten: boolean): void {
    if (isWritten) this.#written.add(key);
    else this.#written.remove(key);
  }

  /** Yields the items from this rank and key on. `itemOf` returns that of a written key. */
  *from<Item extends Keyed>(
    rank: number,
    key: string,
    stored: Stored<Item>,
    itemOf: (key: string) => Item,
  ): Iterable<Item> {
    const written = this.#written.from(rank, key);
    let next = written.next();
    for (const item of this.#table.isFlushed ? [] : this.#withoutDeleted(stored)) {
      for (; !next.done && !this.#isBefore(item.key, next.value); next = written.next())
        yield itemOf(next.value);
      if (!this.#changed.has(item.key)) yield item;
    }
    for (; !next.done; next = written.next()) yield itemOf(next.value);
  }

  /** Leaps over the runs of deleted keys that an earlier page has passed. */
  *#withoutDeleted<Item extends Keyed>(stored: Stored<Item>): Iterable<Item> {
    let run: string[] = [];
    const endRun = (): void => {
      const last = run.pop()!;
      if (!this.#table.isOnDisk) for (const key of run) this.#changedUpTo.set(key, last);
      run = [];
    };
    let leapedTo: string | undefined;
    do {
      const last = leapedTo;
      leapedTo = undefined;
      for (const item of stored(last)) {
        const { key } = item;
        if (last !== undefined && !this.#isBefore(last, key)) continue;
        if (this.#changed.has(key) && this.#changed.get(key) === undefined) {
          run.push(key);
          leapedTo = this.#changedUpTo.get(key);
          if (leapedTo !== undefined) break;
        } else {
          endRun();
          yield item;
        }
      }
      if (leapedTo !== undefined) run.push(leapedTo);
    } while (leapedTo !== undefined);
    endRun();
  }

  #isBefore(key: string, other: string): boolean {
    return isBefore(this.#rankOf(key), key, this.#rankOf(other), other);
  }
}
