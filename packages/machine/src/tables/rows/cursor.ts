/**
 * Steps through a range of rows, for every scan of a table or an index. It takes the rows from its
 * view a leaf at a time, since finding each one in the tree would cost more than reading it.
 */
import { type ListedRow, listStep, type NameRange, NO_ROWS, type RowView } from './layout.ts';

export class Cursor {
  readonly #from: string;
  readonly #before: string;
  readonly #isReverse: boolean;
  /** The name that `next` returned last. */
  #name: string | null = null;
  #isAtEnd = false;
  /** The rows of the latest step, the position of the next one, and the version of their view. */
  #rows = NO_ROWS;
  #at = 0;
  #version = -1;

  constructor(from: string, before: string, isReverse: boolean) {
    this.#from = from;
    this.#before = before;
    this.#isReverse = isReverse;
  }

  /**
   * Returns the next row. `version` counts the changes of the view, so that the cursor sees them.
   * `wanted` is the most rows that the caller may still ask for.
   */
  next(view: RowView, version: number, wanted: number): ListedRow | undefined {
    // Many scans want one row, or change each one. So the first step after a change is short.
    if (version !== this.#version) this.#step(view, 1);
    else if (this.#at === this.#rows.length) this.#step(view, wanted);
    this.#version = version;

    const row = this.#rows[this.#at++];
    if (row === undefined) this.#isAtEnd = true;
    else this.#name = row.name;
    return row;
  }

  /** The part of the range on which the results of `next` have depended. */
  get passed(): NameRange {
    if (this.#isAtEnd || this.#name === null) return [this.#from, this.#before];
    return this.#isReverse ? [this.#name, this.#before] : [this.#from, `${this.#name}\0`];
  }

  #step(view: RowView, wanted: number): void {
    let [from, before] = [this.#from, this.#before];
    if (this.#name === null) view.onCursor?.(this);
    else if (this.#isReverse) before = this.#name;
    else from = `${this.#name}\0`;
    this.#rows = listStep(view, from, before, this.#isReverse, wanted);
    this.#at = 0;
  }
}
