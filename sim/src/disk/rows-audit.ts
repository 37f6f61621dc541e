/**
 * Compares what the store of a state on disk holds with what that state needs, whichever boot wrote
 * it (S22.rows-space).
 */

import {
  type FoundRows,
  openRow,
  recoverRows,
  spaceIn,
} from '../../../packages/store/src/index.ts';
import { BOUNDS } from '../violations/bounds.ts';
import type { ContentTable } from './contents.ts';
import { type Audited, storeViolation } from './store-violation.ts';

interface Rows extends Pick<FoundRows, 'get'> {
  keys(first?: string, last?: string): Iterable<string>;
}

export class RowsAudit {
  readonly #member: Audited;
  readonly #rows: Rows;
  readonly #incarnation: string;
  /** The prefixes that the saved state has dropped, and whose rows may still be there. */
  #dropped: readonly string[] = [];

  constructor(member: Audited, rows: Rows, incarnation: string) {
    this.#member = member;
    this.#rows = rows;
    this.#incarnation = incarnation;
  }

  /** Begins again from the saved state, after a start or the deletion of all rows. */
  reset(): void {
    const found: FoundRows = { get: (key) => this.#rows.get(key), between: () => [] };
    this.#dropped = recoverRows(found, this.#incarnation)?.saved.dropped ?? [];
  }

  /**
   * A dropped prefix may be forgotten only with its last row, since nothing else refers to its
   * rows.
   */
  onSaved(): void {
    const before = this.#dropped;
    this.reset();
    for (const prefix of before) if (!this.#dropped.includes(prefix)) this.checkEmpty(prefix);
  }

  checkEmpty(prefix = ''): void {
    const [key] = this.#rows.keys(prefix, `${prefix}\uffff`);
    if (key === undefined) return;
    const what = `keeps the row ${JSON.stringify(key)}, which is not part of its state`;
    throw storeViolation(this.#member, 'S22.rows-space', what);
  }

  /** Checks an idle store. With `hasReaders`, frozen views may need earlier contents. */
  checkAtRest(contents: ContentTable, spare: number, hasReaders: boolean): void {
    for (const prefix of this.#dropped) this.checkEmpty(prefix);
    const { first, next } = spaceIn(this.#rows)!;
    const stored = next - (hasReaders ? first : Math.min(first, contents.firstEnd));
    let needed = 0;
    for (const key of this.#rows.keys('m', 'n')) {
      needed += openRow(key, this.#rows.get(key)!)?.pointer?.length ?? 0;
    }
    if (stored <= BOUNDS.contentsFactor * (needed + spare)) return;
    const what = `keeps ${stored} bytes of values on disk, although its rows need only ${needed}`;
    throw storeViolation(this.#member, 'S22.rows-space', what);
  }
}
