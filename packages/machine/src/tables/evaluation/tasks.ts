/** The transactions that no client asks for: timers, migrations and the catalog. */
import type { Spec } from '../../spec.ts';
import type { TimerSpec } from '../../timer-spec.ts';
import { decodeWritten } from '../../values/cbor.ts';
import { decodeKey } from '../rows/keys.ts';
import type { Table } from '../table.ts';
import {
  type Catalog,
  type IndexRecord,
  MIXED_SOURCES,
  recordOf,
  type TableRecord,
  withRecord,
} from '../transactions/catalog.ts';
import {
  type Declarations,
  hasOtherSource,
  type IndexDeclaration,
  lackedTables,
  lackedUniqueIndex,
  nameOfIndex,
  type TableDeclaration,
} from '../transactions/declarations.ts';
import { addedFields, withDeclaredFields } from '../transactions/fields.ts';
import type { Transaction } from '../transactions/transaction.ts';
import { withTimerContext } from './emitter.ts';
import type { Task } from './executor.ts';
import type { TimerRow } from './timers/row-timers.ts';

export function deadlineTask(name: string, { at }: TimerSpec, time: number): Task {
  const run = (state: object): number => {
    const deadline: unknown = at(state) ?? Infinity;
    if (typeof deadline === 'number' && !Number.isNaN(deadline)) return deadline;
    throw new TypeError(`timers.${name}.at must return milliseconds or undefined, not ${deadline}`);
  };
  return { kind: 'deadline', name, item: '', time, mode: 'read', run };
}

export function timerTask(
  spec: Spec,
  name: string,
  time: number,
  dueAt: number,
  row?: TimerRow,
): Task {
  const origin = { timer: name, deadline: dueAt, row: row?.id };
  const run: Task['run'] = (state, transaction) =>
    withTimerContext(spec, transaction, time, origin, (context) => {
      const timer = spec.timers.get(name)!;
      if (row === undefined) return timer.run(state, context);
      return timer.run(state, argumentFor(timer, row, state), context);
    });
  return {
    kind: 'timer',
    name,
    subject: row?.id,
    item: row?.id ?? '',
    time,
    mode: 'write',
    row,
    run,
  };
}

function argumentFor({ rows }: TimerSpec, { id, deadline }: TimerRow, state: object): object {
  const { table, index } = rows!;
  if (deadline === null) {
    throw new TypeError(
      `its key in the index ${table}.${index} is no deadline. The index must return milliseconds, or undefined for none`,
    );
  }
  const key = decodeKey(id);
  return { key, row: (state as Record<string, Table>)[table]!.get(key) };
}

/** Rewrites one row in the current version, and updates its index entries. */
export function migrationTask(table: TableDeclaration, id: string, time: number): Task {
  const run: Task['run'] = (_, transaction) => {
    const rows = transaction.table(table);
    rows.rewrite(rows.cellAt(id));
  };
  return { kind: 'migration', name: table.name, subject: id, item: id, time, mode: 'write', run };
}

type Unchecked = ReadonlySet<string> | undefined;

/**
 * Whether the catalog has this version, all its fields and tables, and exactly their indexes. With
 * `keepsUnique`, a table counts as recorded if the code lacks one of its unique indexes.
 */
export function isRecorded(
  declarations: Declarations,
  catalog: Catalog,
  unchecked: Unchecked,
  keepsUnique: boolean,
): boolean {
  const { version, tables } = declarations;
  const hasTable = (table: TableDeclaration): boolean => {
    if (keepsUnique && lackedUniqueIndex(declarations, catalog, table)) return true;
    const record = recordOf(catalog, table.name);
    const hasIndex = (index: IndexDeclaration): boolean =>
      record!.indexes.some(
        (one) =>
          one.name === index.name &&
          one.isUnique === index.isUnique &&
          one.sourceHash === hashToRecord(table, index, one, unchecked),
      );
    return record?.indexes.length === table.indexes.length && table.indexes.every(hasIndex);
  };
  return (
    version === catalog.version &&
    addedFields(declarations, catalog).length === 0 &&
    tables.every(hasTable)
  );
}

/** A leader records its own hash only once its function is known to give all stored entries. */
function hashToRecord(
  table: TableDeclaration,
  index: IndexDeclaration,
  known: IndexRecord,
  unchecked: Unchecked,
): number | undefined {
  const isMixed = hasOtherSource(index, known) && unchecked?.has(nameOfIndex(table, index));
  return isMixed ? MIXED_SOURCES : index.sourceHash;
}

/** Whether an index is recorded as built, although the leader's function gives other entries. */
export function needsRebuild({ tables }: Catalog, changedIndexes: ReadonlySet<string>): boolean {
  return tables.some((table) =>
    table.indexes.some((index) => index.isBuilt && changedIndexes.has(nameOfIndex(table, index))),
  );
}

/** Writes the leader's declarations to the catalog, which switches the rows to its version. */
export function catalogTask(time: number, keepsUnique = false): Task {
  const run: Task['run'] = (_, transaction) => {
    const { declarations, catalog } = transaction.context;
    const { version, tables } = declarations;
    transaction.fields();
    let next: Catalog = { ...withDeclaredFields(declarations, catalog), version };
    for (const record of lackedTables(declarations, catalog)) {
      // A table that the code no longer declares takes the new version without being migrated.
      const own = record.version === catalog.version ? version : record.version;
      next = withRecord(next, { ...record, version: own });
    }
    for (const table of tables) {
      if (keepsUnique && lackedUniqueIndex(declarations, catalog, table)) continue;
      next = withRecord(next, recordFor(table, transaction));
    }
    transaction.writeCatalog(next);
  };
  return { kind: 'catalog', name: '', time, mode: 'write', run };
}

function recordFor(table: TableDeclaration, transaction: Transaction): TableRecord {
  const { declarations, catalog, changedIndexes, uncheckedIndexes } = transaction.context;
  const { name } = table;
  const rows = transaction.table(table);
  const before = recordOf(catalog, name);
  if (before === undefined) {
    for (const [key, value] of table.initialRows) rows.set(key, decodeWritten(value));
  }
  const isNew = before === undefined || rows.size === 0;

  const indexes = table.indexes.map((index) => {
    const known = before?.indexes.find((one) => one.name === index.name);
    // A build that another function has begun starts again.
    const isSame =
      known?.isUnique === index.isUnique &&
      !changedIndexes.has(nameOfIndex(table, index)) &&
      (known.isBuilt || !hasOtherSource(index, known));
    const sourceHash =
      isSame && !isNew ? hashToRecord(table, index, known, uncheckedIndexes) : index.sourceHash;
    const record: IndexRecord = {
      name: index.name,
      isUnique: index.isUnique,
      isBuilt: isNew || (isSame && known.isBuilt),
      ...(sourceHash !== undefined && { sourceHash }),
    };
    return { record, isSame };
  });
  const records = indexes.map(({ record }) => record);
  if (isNew) return { name, version: declarations.version, indexes: records, migration: null };

  const isSwitch = declarations.version > catalog.version;
  const migrates =
    before.version < catalog.version || (isSwitch && declarations.migrations.has(name));
  const hasOtherIndexes =
    indexes.length !== before.indexes.length || indexes.some(({ isSame }) => !isSame);
  const begins = hasOtherIndexes || (isSwitch && migrates);
  return {
    name,
    version: migrates ? before.version : declarations.version,
    indexes: records,
    migration: begins ? { from: '', done: 0 } : before.migration,
  };
}

/** Records the progress of a table's migration. A `migration` of null marks it as finished. */
export function progressTask(
  record: TableRecord,
  migration: TableRecord['migration'],
  time: number,
): Task {
  const run: Task['run'] = (_, transaction) => {
    const { catalog } = transaction.context;
    const indexes = record.indexes.map((index) => ({ ...index, isBuilt: true }));
    const ended = { name: record.name, version: catalog.version, indexes, migration };
    transaction.writeCatalog(
      withRecord(catalog, migration === null ? ended : { ...record, migration }),
    );
  };
  return { kind: 'catalog', name: record.name, time, mode: 'write', run };
}
