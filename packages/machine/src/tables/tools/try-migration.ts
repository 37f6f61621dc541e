/** Performs the dry run of a migration on a snapshot, with the same code as a member. */
import type { Supervisor } from '../../../../replica/src/index.ts';
import { type CommittedRows, DryRun } from '../evaluation/dry-run.ts';
import type { Executor } from '../evaluation/executor.ts';
import { Supervised } from '../evaluation/supervised.ts';
import type { TableMachine } from '../machine.ts';
import { lackedTables } from '../transactions/declarations.ts';
import { lackedFields } from '../transactions/fields.ts';
import type { TimeLimit } from './in-time.ts';
import { SnapshotRows } from './snapshot-rows.ts';

/** A job starts no row after this many ms, so each row has nearly the whole time limit. */
const BUDGET = 20;

export interface TriedMigration {
  /** The number of rows tested. Only tables with an index or a migration are tested. */
  readonly rows: number;
  /** The error with its stack frames, or null if the dry run has passed. */
  readonly failure: string | null;
  /** The recorded indexes whose functions give other keys now. */
  readonly changedIndexes: readonly string[];
  /** The tables and fields that the machine no longer declares. */
  readonly dropped: readonly string[];
}

/**
 * Each call of `open` must start at the first chunk of the snapshot. Reaching one row may require
 * reading all chunks, so `limit` must leave time for that.
 */
export function tryMigration(
  { executor }: TableMachine,
  open: () => Iterator<unknown>,
  maxBytes: number,
  limit: TimeLimit,
): TriedMigration {
  const rows = new SnapshotRows(open);
  // A timeout can strike while a chunk is being read.
  const onHardStop = (): void => void rows.rewind();
  const { dryRun, failure } = performDryRun(executor, rows, { maxBytes, limit, onHardStop });

  const catalog = executor.catalogOf(rows);
  const { tables } = catalog;
  const { declarations } = executor;
  const built = tables.flatMap(({ name, indexes }) =>
    indexes.filter(({ isBuilt }) => isBuilt).map((index) => `${name}.${index.name}`),
  );
  return {
    rows: dryRun.rows,
    failure,
    changedIndexes: built.filter((name) => dryRun.changedIndexes.has(name)),
    dropped: [
      ...lackedTables(declarations, catalog).map(({ name }) => name),
      ...lackedFields(declarations, catalog),
    ],
  };
}

interface DryRunOptions {
  readonly maxBytes: number;
  readonly limit: TimeLimit;
  readonly onHardStop: () => void;
  /** No further rows are tested once `limit.cpuTime()` has reached this value. */
  readonly deadline?: number;
}

export function performDryRun(
  executor: Executor,
  rows: CommittedRows,
  { maxBytes, limit, onHardStop, deadline = Infinity }: DryRunOptions,
): { readonly dryRun: DryRun; readonly failure: string | null } {
  let failure: string | null = null;
  const onTransaction: Supervisor['onTransaction'] = ({ name, error }) => {
    failure = [`${name || 'the fields'}: ${error!.message}`, ...error!.frames].join('\n');
  };
  const supervised = new Supervised(executor, onHardStop);
  supervised.supervisor = { ...supervised.supervisor, ...limit, onTransaction };
  const dryRun = new DryRun(supervised, rows);
  while (dryRun.hasWork && limit.cpuTime() < deadline) dryRun.step(maxBytes, BUDGET);
  return { dryRun, failure };
}
