/** Reads a frozen view of the rows, merged with the changes that a full disk has refused. */
import { firstFrom } from '../../../basics/src/index.ts';
import type { Row } from '../contract/rows.ts';
import type { RowReads } from './row-reads.ts';

type Change = readonly [name: string, row: Row | null];

export class UnsavedRows implements Pick<RowReads, 'read' | 'forget'> {
  readonly #reads: RowReads;
  /** The changes sorted by name, with null for a deletion. */
  readonly #changes: readonly Change[];
  /** The token of the read in progress. There is one at a time. */
  #token = 0;

  constructor(reads: RowReads, changes: ReadonlyMap<string, Row | null>) {
    this.#reads = reads;
    this.#changes = [...changes].sort(([one], [other]) => (one < other ? -1 : 1));
  }

  read(
    view: number,
    from: string,
    before: string,
    take: (page: readonly Row[], isLast: boolean) => void,
    most?: number,
  ): number {
    const arrived = (page: readonly Row[], isLast: boolean): void => {
      const end = isLast ? before : `${page.at(-1)!.key}\0`;
      const rows = new Map(page.map((row) => [row.key, row]));
      for (const [name, row] of this.#changes.slice(
        this.#positionOf(from),
        this.#positionOf(end),
      )) {
        if (row === null) rows.delete(name);
        else rows.set(name, row);
      }
      const merged = [...rows.values()].sort((one, other) => (one.key < other.key ? -1 : 1));
      // Only the last page may be empty.
      if (merged.length === 0 && !isLast) this.read(view, end, before, take, most);
      else take(merged, isLast);
    };
    this.#token = this.#reads.read(view, from, before, arrived, most);
    return this.#token;
  }

  forget(): void {
    this.#reads.forget(this.#token);
  }

  #positionOf(name: string): number {
    return firstFrom(this.#changes.length, (at) => this.#changes[at]![0] < name);
  }
}
