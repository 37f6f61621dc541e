/**
 * Detects an index whose function was edited without a new version, by recomputing the index
 * entries of stored rows. The member does not use an edited index, and rebuilds it
 * when it is the leader. A function that throws or hangs for a stored row counts as edited, since
 * the one that indexed the row did not.
 *
 * All rows are checked once after the member starts or an index is built. The first rows that
 * another member writes as leader are checked too, since that member may run different code.
 *
 * The source of a function proves nothing, since it may call other functions, and a bundler rewords
 * it. But an index whose recorded source differs is suspect: it is not used until all rows are
 * checked, and every row that another leader writes is checked too.
 */

import { AFTER } from '../rows/keys.ts';
import type { RowView } from '../rows/layout.ts';
import type { Tuning } from '../rows/tuning.ts';
import { type Catalog, isIndexBuilt, recordOfIndex } from '../transactions/catalog.ts';
import {
  hasOtherSource,
  hasSameEntries,
  nameOfIndex,
  type TableDeclaration,
} from '../transactions/declarations.ts';
import { isPostponed } from './answers.ts';
import type { Task } from './executor.ts';
import type { Supervised } from './supervised.ts';
import type { Job } from './time/job.ts';

/** Commands wait for the check for at most this many ms of CPU time after each change of leader. */
const MAX_URGENT_TIME = 500;
/** An index fails the check after this many timeouts at one row. */
const MAX_TIMEOUTS = 3;
const NONE: ReadonlySet<string> = new Set();

interface Scan {
  from: string;
  rows: number;
}

export class IndexCheck {
  /** The names of the built indexes whose stored entries differ from what this member computes. */
  readonly edited = new Set<string>();
  readonly #supervised: Supervised;
  readonly #tuning: Tuning;
  readonly #applied: RowView;
  readonly #onCleared: () => void;
  readonly #tables: readonly TableDeclaration[];
  readonly #scans = new Map<TableDeclaration, Scan>();
  readonly #written = new Set<string>();
  /** For each edited index, the row that showed the difference. */
  readonly #witnesses = new Map<string, string>();
  /** A leader rebuilds each index only once, or one with an impure function would never be done. */
  readonly #rebuilt = new Set<string>();
  /** The table of each suspect index. This is null until the catalog has been read. */
  #suspects: ReadonlyMap<string, TableDeclaration> | null = null;
  /** The suspect indexes whose tables still have rows to check. */
  readonly #unchecked = new Set<string>();
  #isLeader = false;
  #writesLeft: number;
  #timeouts = 0;
  /** The index and the row that are being checked, which a timeout is blamed on. */
  #current: readonly [index: string, row: string] | null = null;
  #urgentTime = 0;

  /** `onCleared` is called when an index no longer counts as edited or unchecked. */
  constructor(supervised: Supervised, applied: RowView, onCleared: () => void) {
    this.#supervised = supervised;
    this.#tuning = supervised.executor.tuning;
    this.#writesLeft = this.#tuning.sampledWrites;
    this.#applied = applied;
    this.#onCleared = onCleared;
    const { tables } = supervised.executor.declarations;
    this.#tables = tables.filter(({ indexes }) => indexes.length > 0);
    for (const table of this.#tables) this.#beginScan(table);
  }

  get hasWork(): boolean {
    return this.#hasRows() || this.isHolding;
  }

  #hasRows(): boolean {
    return this.#scans.size + this.#written.size > 0;
  }

  /** Whether a leader has something to write to the catalog: a rebuild, or its own source. */
  get hasFindings(): boolean {
    return this.edited.size > 0 || (this.#suspects?.size ?? 0) > this.#unchecked.size;
  }

  get isHolding(): boolean {
    return this.#unchecked.size > 0;
  }

  /** The indexes that must not be used yet. */
  unchecked(): ReadonlySet<string> {
    if (this.#suspects === null) this.#findSuspects();
    return this.#unchecked;
  }

  #findSuspects(): void {
    const catalog = this.#supervised.executor.catalogOf(this.#applied);
    const suspects = new Map<string, TableDeclaration>();
    for (const table of this.#tables) {
      for (const index of table.indexes) {
        const record = recordOfIndex(catalog, table.name, index.name);
        if (record?.isBuilt && hasOtherSource(index, record))
          suspects.set(nameOfIndex(table, index), table);
      }
    }
    for (const name of suspects.keys()) if (!this.#suspects?.has(name)) this.#unchecked.add(name);
    for (const name of this.#unchecked) if (!suspects.has(name)) this.#unchecked.delete(name);
    this.#suspects = suspects;
  }

  #releaseChecked(): void {
    if (this.#written.size > 0) return;
    for (const name of this.#unchecked) {
      if (this.#scans.has(this.#suspects!.get(name)!)) continue;
      this.#unchecked.delete(name);
      this.#onCleared();
    }
  }

  get isUrgent(): boolean {
    if (this.#urgentTime >= MAX_URGENT_TIME) return false;
    return this.hasWork && (this.#written.size > 0 || this.#findUnsampled() !== undefined);
  }

  noteLeader(isSelf: boolean): void {
    this.#isLeader = isSelf;
    this.#writesLeft = isSelf ? 0 : this.#tuning.sampledWrites;
    this.#rebuilt.clear();
    this.#urgentTime = 0;
    // The last rows of the earlier leader may still wait for their check.
    if (isSelf) for (const name of this.#suspects?.keys() ?? []) this.#unchecked.add(name);
  }

  /** Call this after a change is applied. `before` is the old catalog if the change replaced it. */
  noteChange(change: readonly unknown[], before: Catalog | null): void {
    if (this.#tables.length === 0) return;
    if (before !== null || this.#suspects === null) this.#findSuspects();
    if (this.#suspects!.size > 0 && !this.#isLeader) this.#noteSuspectWrites(change);
    for (let at = 1; at < change.length && this.#writesLeft > 0; at += 2) {
      if (this.#findTable(change[at] as string) === undefined) continue;
      this.#writesLeft -= 1;
      this.#written.add(change[at] as string);
    }
    if (before === null && this.edited.size === 0) return;
    const catalog = this.#supervised.executor.catalogOf(this.#applied);
    for (const table of this.#tables) {
      for (const index of table.indexes) {
        const name = nameOfIndex(table, index);
        const isBuilt = isIndexBuilt(catalog, table.name, index.name);
        // A new index is checked, since leaders with different code may each have built a part.
        if (isBuilt && before !== null && !isIndexBuilt(before, table.name, index.name))
          this.#beginScan(table);
        if (!this.edited.has(name)) continue;

        const witness = this.#witnesses.get(name)!;
        const isOutdated = !isBuilt || change.includes(witness);
        if (!isOutdated && before === null) continue;
        if (isOutdated && before !== null && this.#isLeader) this.#rebuilt.add(name);
        this.edited.delete(name);
        this.#written.add(witness);
        this.#beginScan(table);
        this.#onCleared();
      }
    }
  }

  #noteSuspectWrites(change: readonly unknown[]): void {
    const tables = [...this.#suspects!.values()];
    for (let at = 1; at < change.length; at += 2) {
      const row = change[at] as string;
      const table = tables.find(({ layout }) => row.startsWith(layout.rows));
      if (table === undefined) continue;
      const scan = this.#scans.get(table);
      if (scan === undefined || row < scan.from) this.#written.add(row);
    }
  }

  recheck(name: string): void {
    const table = this.#tables.find((one) =>
      one.indexes.some((index) => nameOfIndex(one, index) === name),
    );
    if (table === undefined) return;
    this.#rebuilt.delete(name);
    // The sample counts as taken, so that commands do not wait for this scan.
    if (!this.#scans.has(table))
      this.#scans.set(table, { from: table.layout.rows, rows: this.#tuning.sampledRows });
  }

  #markEdited(index: string, row: string): void {
    this.#witnesses.set(index, row);
    this.edited.add(index);
  }

  #beginScan(table: TableDeclaration): void {
    this.#scans.set(table, { from: table.layout.rows, rows: 0 });
    for (const [name, owner] of this.#suspects ?? [])
      if (owner === table) this.#unchecked.add(name);
  }

  #findTable(row: string): TableDeclaration | undefined {
    return this.#tables.find(({ layout }) => row.startsWith(layout.rows));
  }

  #findUnsampled(): TableDeclaration | undefined {
    return this.#tables.find(
      (table) => (this.#scans.get(table)?.rows ?? Infinity) < this.#tuning.sampledRows,
    );
  }

  #findHeld(): TableDeclaration | undefined {
    return Array.from(this.#unchecked, (name) => this.#suspects!.get(name)!).find((table) =>
      this.#scans.has(table),
    );
  }

  step(budget = Infinity): void {
    const { supervisor } = this.#supervised;
    const { isUrgent } = this;
    if (this.#suspects === null) this.#findSuspects();
    const known = this.edited.size;
    const cpuTime = supervisor.cpuTime();
    const timeout = this.#supervised.runJob(budget, null, (job) => {
      for (let count = 0; count < this.#tuning.checkedRows && this.#hasRows(); count += 1) {
        this.#checkNext(job);
        this.#current = null;
        this.#timeouts = 0;
        if (!job.hasBudget || isUrgent !== this.isUrgent) return;
      }
    });
    // Commands must not stop waiting before a function that hangs has been found out.
    if (isUrgent && timeout === null) this.#urgentTime += supervisor.cpuTime() - cpuTime;
    if (timeout !== null && !isPostponed(timeout.outcome)) this.#timeouts += 1;
    if (this.#timeouts >= MAX_TIMEOUTS && this.#current !== null) {
      this.#markEdited(...this.#current);
      this.#timeouts = 0;
    }
    this.#releaseChecked();
    if (this.edited.size > known) supervisor.onMigration?.();
  }

  /** The scan advances only after a row has been checked, so a timeout skips no row. */
  #checkNext(job: Job): void {
    const [written] = this.#written;
    if (written !== undefined) {
      this.#check(job, this.#findTable(written)!, written);
      this.#written.delete(written);
      return;
    }
    const table = this.#findUnsampled() ?? this.#findHeld() ?? this.#scans.keys().next().value!;
    const scan = this.#scans.get(table)!;
    const row = this.#applied.seek(scan.from, table.layout.rows + AFTER, false);
    if (row === undefined || !this.#check(job, table, row)) this.#scans.delete(table);
    scan.from = `${row}\0`;
    scan.rows += 1;
  }

  /** Returns false if the table has no index that needs a check. */
  #check(job: Job, table: TableDeclaration, row: string): boolean {
    const { executor } = this.#supervised;
    const catalog = executor.catalogOf(this.#applied);
    const indexes = table.indexes.filter((index) => {
      const name = nameOfIndex(table, index);
      const isKnown = this.edited.has(name) || this.#rebuilt.has(name);
      return !isKnown && isIndexBuilt(catalog, table.name, index.name);
    });
    if (indexes.length === 0) return false;

    const id = row.slice(table.layout.rows.length);
    let isDecoded = false;
    const run: Task['run'] = (_, transaction) => {
      const rows = transaction.table(table);
      const cell = rows.cellAt(id);
      if (!cell.isThere) return;
      for (const index of indexes) {
        this.#current = [nameOfIndex(table, index), row];
        rows.valueOf(cell);
        isDecoded = true;
        if (!hasSameEntries(index, rows.entriesOf(cell, index), cell.entries))
          this.#markEdited(...this.#current);
      }
    };
    const task: Task = {
      kind: 'dry run',
      name: table.name,
      subject: id,
      item: id,
      time: 0,
      mode: 'read',
      run,
    };
    const { outcome } = job.run(task, () =>
      executor.run(
        task,
        { view: this.#applied, maxBytes: Infinity, changedIndexes: NONE },
        catalog,
      ),
    );
    // The process has ended at this row. That counts against an index whose source has changed.
    if (isPostponed(outcome)) {
      const names = indexes.map((index) => nameOfIndex(table, index));
      for (const name of names) if (this.#suspects?.has(name)) this.#markEdited(name, row);
    }
    // If `migrate` throws, the migration reports the row, and indexes it anew once it can.
    if (outcome.failure === null || !isDecoded) return true;
    this.#markEdited(...this.#current!);
    return this.#check(job, table, row);
  }
}
