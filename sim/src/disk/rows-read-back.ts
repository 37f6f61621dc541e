/** The production store of rows, which is compared with what it was given (S22.read-back). */

import type { Row, RowBatch } from '../../../packages/replica/src/index.ts';
import { MemberRows, type StoreEvents } from '../../../packages/store/src/index.ts';
import { isSame } from '../values/equality.ts';
import { forwardedTo } from './forwarded-events.ts';
import { type Audited, storeViolation } from './store-violation.ts';

/** Each batch is read back, and all rows are after this many, since their contents may move. */
const BATCHES_PER_AUDIT = 16;

type Given = ConstructorParameters<typeof MemberRows>;
type Engine = Given[0] & { readonly isIntact: boolean };

/** Audits one boot. */
export class ReadBackRows extends MemberRows {
  readonly #member: Audited;
  readonly #engine: Engine;
  readonly #rows = new Map<string, Row>();
  /** The writes in progress, by token. Null stands for the deletion of all rows. */
  readonly #open = new Map<number, RowBatch | null>();
  #batches = 0;

  /** `names` are those of the rows that the start has found. */
  constructor(
    engine: Engine,
    host: StoreEvents & Audited,
    incarnation: string,
    policy: Given[3],
    names: Iterable<string>,
  ) {
    const events = forwardedTo(host);
    super(engine, events, incarnation, policy);
    this.#member = host;
    this.#engine = engine;
    for (const name of names) {
      const row = this.peek(name);
      if (row) this.#rows.set(name, row);
    }
    events.rowsWritten = (token) => {
      this.#onWritten(token);
      host.rowsWritten?.(token);
    };
    events.rowsFailed = (token, code) => {
      this.#open.delete(token);
      host.rowsFailed?.(token, code);
    };
  }

  get isWriting(): boolean {
    return this.#open.size > 0;
  }

  /** The rows after the writes that have ended, or null while all rows are being deleted. */
  get stored(): ReadonlyMap<string, Row> | null {
    return [...this.#open.values()].includes(null) ? null : this.#rows;
  }

  override write(token: number, batch: RowBatch): void {
    this.#open.set(token, batch);
    super.write(token, batch);
  }

  override clear(token: number): void {
    this.#open.set(token, null);
    super.clear(token);
  }

  #onWritten(token: number): void {
    const rows = this.#rows;
    const { deletes, puts } = this.#open.get(token) ?? { deletes: [...rows.keys()], puts: [] };
    this.#open.delete(token);
    for (const name of deletes) rows.delete(name);
    for (const row of puts) rows.set(row.key, row);
    if (this.isWriting) return;

    this.#batches += 1;
    for (const name of deletes) this.#check(name);
    const readsAll = this.#member.auditsAll || this.#batches % BATCHES_PER_AUDIT === 0;
    for (const { key } of readsAll ? rows.values() : puts) this.#check(key);
  }

  #check(name: string): void {
    if (isSame(this.peek(name), this.#rows.get(name)) || !this.#engine.isIntact) return;
    const what = `would not return what was last written to the row ${JSON.stringify(name)}`;
    throw storeViolation(this.#member, 'S22.read-back', what);
  }
}
