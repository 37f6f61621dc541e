/**
 * Tests the migration to a later version on every row, without writing anything. The switch to that
 * version cannot be undone, so the leader waits until this dry run has passed. The dry run also
 * finds the indexes whose entries change.
 */
import type { DryRunStatus } from '../../../../replica/src/index.ts';
import type { Head } from '../rows/applied-rows.ts';
import { AFTER } from '../rows/keys.ts';
import { FIELDS, type RowView } from '../rows/layout.ts';
import { recordOf } from '../transactions/catalog.ts';
import {
  entriesIn,
  hasSameEntries,
  nameOfIndex,
  type TableDeclaration,
} from '../transactions/declarations.ts';
import type { Transaction } from '../transactions/transaction.ts';
import { isPostponed } from './answers.ts';
import { capacityOf } from './draft.ts';
import type { Outcome, Task } from './executor.ts';
import type { Supervised } from './supervised.ts';
import type { Job } from './time/job.ts';
import { UniqueKeys } from './unique-keys.ts';

const NONE: ReadonlySet<string> = new Set();

export type CommittedRows = RowView & { readonly head: Head };

interface Position {
  readonly table: TableDeclaration;
  from: string;
  /** Later passes only decide whether suspected keys are duplicates. */
  readonly isFirstPass: boolean;
}

export class DryRun {
  status: DryRunStatus = 'running';
  /** The number of rows tested so far. */
  rows = 0;
  /** The number of tests so far. Later passes test the same rows again. */
  tests = 0;
  readonly changedIndexes = new Set<string>();
  readonly #supervised: Supervised;
  readonly #applied: CommittedRows;
  readonly #tables: readonly TableDeclaration[];
  /** The tables that are not done, with the next row of each. */
  readonly #positions: Position[];
  /** These rows were written after the scan had passed them, and must be tested again. */
  readonly #written = new Set([FIELDS]);
  readonly #uniqueKeys = new Map<TableDeclaration, UniqueKeys>();
  /** The task that ran last, for the report of a failure. */
  #task: Task | null = null;

  constructor(supervised: Supervised, applied: CommittedRows) {
    this.#supervised = supervised;
    this.#applied = applied;
    const { declarations } = supervised.executor;
    const catalog = supervised.executor.catalogOf(applied);
    this.#tables = declarations.tables.filter(
      ({ name, indexes }) =>
        indexes.length > 0 ||
        declarations.migrations.has(name) ||
        recordOf(catalog, name)?.migration,
    );
    this.#positions = this.#tables.map((table) => ({
      table,
      from: table.layout.rows,
      isFirstPass: true,
    }));
  }

  get hasWork(): boolean {
    if (this.status === 'failed') return false;
    return this.#hasRowsToTest || this.#findSuspected() !== undefined;
  }

  get #hasRowsToTest(): boolean {
    return this.#positions.length + this.#written.size > 0;
  }

  #findSuspected(): TableDeclaration | undefined {
    return this.#tables.find((table) => this.#uniqueKeys.get(table)?.needsPass);
  }

  noteWrite(name: string): void {
    if (this.status === 'failed') return;
    const table = this.#tableOf(name);
    const position = this.#positions.find((one) => one.table === table);
    const isAhead = position !== undefined && name >= position.from;
    if (name === FIELDS || (table !== undefined && !isAhead)) this.#written.add(name);
  }

  #tableOf(name: string): TableDeclaration | undefined {
    return this.#tables.find(({ layout }) => name.startsWith(layout.rows));
  }

  /**
   * Tests a batch of rows. Testing a row twice is harmless, so a timeout can safely interrupt this.
   */
  step(maxBytes: number, budget = Infinity): void {
    const { checkedRows } = this.#supervised.executor.tuning;
    let last = null as Outcome | null;
    const timeout = this.#supervised.runJob(budget, null, (job) => {
      for (let count = 0; count < checkedRows && this.hasWork && !last?.failure; count += 1) {
        last = this.#tryNext(job, capacityOf(maxBytes, 1));
        if (!job.hasBudget) return;
        // Under load, each pass may find reasons for another, so the dry run passes between two.
        if (this.status === 'running' && !this.#hasRowsToTest) return;
      }
    });
    // A row that is held back fails the dry run too, which begins again later.
    const outcome = timeout === null || isPostponed(timeout.outcome) ? last : timeout.outcome;

    if (outcome?.failure) {
      this.status = 'failed';
      this.#supervised.report(this.#task!, outcome, 0);
    } else if (this.#positions.length === 0 && this.status === 'running') {
      this.status = 'passed';
      this.#supervised.recovered({ kind: 'dry run', name: '' });
      this.#supervised.supervisor.onMigration?.();
    }
  }

  /** The scan has priority over newly written rows, which under load may never stop arriving. */
  #tryNext(job: Job, maxBytes: number): Outcome | null {
    const { executor } = this.#supervised;
    // A conflict fails every task, and is reported for the fields instead of some row.
    const hasConflict =
      this.rows === 0 && executor.conflictWith(executor.catalogOf(this.#applied)) !== null;
    const [position] = hasConflict ? [] : this.#positions;
    const [written] = hasConflict ? [FIELDS] : this.#written;
    const name = position
      ? this.#applied.seek(position.from, position.table.layout.rows + AFTER, false)
      : written;
    if (name === undefined) {
      if (position === undefined) this.#beginPass(this.#findSuspected()!);
      else this.#endPass(position);
      return null;
    }

    const task = this.#taskFor(name, position);
    this.#task = task;
    const { outcome } = job.run(task, () =>
      executor.run(task, { view: this.#applied, maxBytes, changedIndexes: NONE }),
    );
    // The position does not advance past a failed row, since a hard stop could lose the failure.
    if (outcome.failure !== null) return outcome;
    if (position === undefined) this.#written.delete(name);
    else position.from = `${name}\0`;
    if (position?.isFirstPass) this.rows += 1;
    this.tests += 1;
    return outcome;
  }

  #beginPass(table: TableDeclaration): void {
    this.#positions.unshift({ table, from: table.layout.rows, isFirstPass: false });
    this.#uniqueKeys.get(table)!.beginPass();
  }

  #endPass({ table, isFirstPass }: Position): void {
    const keys = this.#uniqueKeys.get(table);
    keys?.endPass();
    this.#positions.shift();
    if (isFirstPass && keys?.needsPass) this.#beginPass(table);
  }

  #taskFor(name: string, position: Position | undefined): Task {
    const table = this.#tableOf(name);
    const time = this.#applied.head.date;
    if (table === undefined) {
      const run: Task['run'] = (_, transaction) =>
        void transaction.encode(transaction.fields(), () => 'state');
      return { kind: 'dry run', name: '', item: '', time, mode: 'read', run };
    }
    const id = name.slice(table.layout.rows.length);
    const run: Task['run'] = (_, transaction) => this.#try(table, transaction, id, position);
    return { kind: 'dry run', name: table.name, subject: id, item: id, time, mode: 'read', run };
  }

  #try(
    table: TableDeclaration,
    transaction: Transaction,
    id: string,
    position: Position | undefined,
  ): void {
    const rows = transaction.table(table);
    const cell = rows.cellAt(id);
    if (!cell.isThere) return;
    rows.valueOf(cell);
    rows.encodeValue(cell);
    const entries = rows.entriesOf(cell);
    const recorded = recordOf(transaction.context.catalog, table.name)?.indexes ?? [];

    for (const index of table.indexes) {
      const [entry] = entriesIn(index, entries);
      if (!hasSameEntries(index, entries, cell.stored!.entries))
        this.changedIndexes.add(nameOfIndex(table, index));
      if (entry === undefined || !index.isUnique) continue;

      if (!this.#uniqueKeys.has(table)) {
        const count = rows.size * table.indexes.filter(({ isUnique }) => isUnique).length;
        this.#uniqueKeys.set(
          table,
          new UniqueKeys(count + this.#supervised.executor.tuning.spareKeys),
        );
      }
      const keys = this.#uniqueKeys.get(table)!;
      const isEnforced =
        !position?.isFirstPass &&
        !this.changedIndexes.has(nameOfIndex(table, index)) &&
        recorded.some(({ name, isUnique, isBuilt }) => name === index.name && isUnique && isBuilt);
      const other = keys.add(entry, id, isEnforced);
      // The other row may have changed since the scan saw it, so its entries are computed again.
      if (other !== undefined && rows.entriesOf(rows.cellAt(other)).includes(entry))
        throw rows.duplicate(entry);
      keys.confirm(entry, id);
    }
  }
}
