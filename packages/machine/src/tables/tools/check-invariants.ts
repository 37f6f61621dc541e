/**
 * Checks a definition's invariants on the migrated rows of a snapshot. An invariant may read rows
 * and indexes in any order, so the whole migration is first performed in memory.
 */
import { SnapshotError } from '../../snapshot.ts';
import { describeThrown } from '../evaluation/answers.ts';
import type { Executor, Outcome, Task } from '../evaluation/executor.ts';
import { catalogTask, migrationTask, progressTask } from '../evaluation/tasks.ts';
import type { TableMachine } from '../machine.ts';
import type { AppliedRows } from '../rows/applied-rows.ts';
import { AFTER } from '../rows/keys.ts';
import { recordOf } from '../transactions/catalog.ts';
import type { TimeLimit } from './in-time.ts';
import { type ReadRow, rowsReadLast } from './rows-read-last.ts';

export type CheckedInvariant = { readonly name: string } & (
  | { readonly outcome: 'holds' | 'timeout' }
  | { readonly outcome: 'broken'; readonly rows: readonly ReadRow[] }
  | { readonly outcome: 'threw'; readonly error: string }
);

/**
 * The dry run must have passed, and have found `changedIndexes`. The machine keeps the migrated
 * rows. Throws SnapshotError.
 */
export function checkInvariants(
  machine: TableMachine,
  chunks: Iterable<unknown>,
  changedIndexes: readonly string[],
  limit: TimeLimit,
): CheckedInvariant[] {
  machine.restore(chunks);
  const { executor, rows: view } = machine;
  const taskContext = { view, maxBytes: Infinity, changedIndexes: new Set(changedIndexes) };
  migrate(machine, (task) => executor.run(task, taskContext));
  return checkEachInvariant(executor, view, new Set(), limit);
}

/** An invariant that needs an unbuilt index is reported as a timeout, since it has no verdict. */
export function checkEachInvariant(
  executor: Executor,
  view: AppliedRows,
  changedIndexes: ReadonlySet<string>,
  limit: TimeLimit,
): CheckedInvariant[] {
  const taskContext = { view, maxBytes: Infinity, changedIndexes };
  return Array.from(executor.spec.invariants, ([name, invariant]): CheckedInvariant => {
    let checked: CheckedInvariant = { name, outcome: 'holds' };
    const run: Task['run'] = (state, transaction) => {
      if (invariant(state)) return;
      checked = { name, outcome: 'broken', rows: rowsReadLast(invariant, transaction) };
    };
    const task: Task = { kind: 'dry run', name, time: view.head.date, mode: 'inspect', run };
    const isInTime = limit.inTime(() => {
      const { failure } = executor.run(task, taskContext);
      if (failure?.kind === 'index not built') checked = { name, outcome: 'timeout' };
      else if (failure) checked = { name, outcome: 'threw', error: describeThrown(failure.thrown) };
    });
    if (isInTime) return checked;
    executor.abort();
    view.clearCaches();
    return { name, outcome: 'timeout' };
  });
}

/** Runs the catalog and migration tasks as a leader would, but runs no timers. */
function migrate({ executor, evaluation, rows }: TableMachine, run: (task: Task) => Outcome): void {
  const { date, index } = rows.head;
  const commit = (task: Task): void => {
    const { failure, writes } = run(task);
    if (failure !== null)
      throw new SnapshotError(`${task.name || 'the switch'}: ${describeThrown(failure.thrown)}`);
    evaluation.write([date, ...writes.flat()], index);
  };
  commit(catalogTask(date));
  for (const table of executor.declarations.tables) {
    const record = recordOf(executor.catalogOf(rows), table.name)!;
    if (record.migration === null) continue;
    const { rows: prefix } = table.layout;
    const next = (from: string): string | undefined => rows.seek(from, prefix + AFTER, false);
    for (let name = next(prefix); name !== undefined; name = next(`${name}\0`))
      commit(migrationTask(table, name.slice(prefix.length), date));
    commit(progressTask(record, null, date));
  }
}
