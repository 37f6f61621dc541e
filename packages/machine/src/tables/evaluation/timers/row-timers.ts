/** The leader's side of the timers that run row by row: one `DueRows` for each of them. */
import type { Write } from '../../rows/layout.ts';
import { holdOf } from '../answers.ts';
import type { Executor, Outcome, Task } from '../executor.ts';
import { type DueRow, DueRows } from './due-rows.ts';

/** The row for which a timer's task runs. */
export interface TimerRow extends DueRow {
  /** Whether these writes make a row due no later than the row was. */
  leavesWork(writes: readonly Write[]): boolean;
}

/** Whether only the task's row has to wait. An index that is not built holds the whole timer. */
export const failsAlone = ({ row }: Task, outcome: Outcome): boolean =>
  row !== undefined && (outcome.failure?.kind === 'error' || holdOf(outcome) > 0);

export class RowTimers {
  readonly byName = new Map<string, DueRows>();

  constructor({ spec, declarations, tuning }: Executor) {
    for (const [name, { rows }] of spec.timers) {
      if (rows === undefined) continue;
      const table = declarations.tables.find(({ property }) => property === rows.table)!;
      const index = table.indexes.find(({ property }) => property === rows.index)!;
      this.byName.set(name, new DueRows(table.layout.entries + index.prefix, tuning.failedRows));
    }
  }

  forTask(row: DueRow): TimerRow {
    const { entry, id, deadline } = row;
    const isDueAsEarly = ([name, value]: Write): boolean => {
      for (const rows of value === null ? [] : this.byName.values())
        if (rows.holds(name) && rows.rowAt(name).deadline! <= deadline!) return true;
      return false;
    };
    return { entry, id, deadline, leavesWork: (writes) => writes.some(isDueAsEarly) };
  }

  /** Call this for each step of the leader, when the step has ended. */
  noteStep(task: Task, outcome: Outcome): void {
    if (task.row !== undefined)
      this.byName
        .get(task.name)!
        .noteRun(task.row, task.time, failsAlone(task, outcome), holdOf(outcome));
    for (const rows of this.byName.values())
      for (const write of outcome.writes) rows.noteWrite(write);
  }

  /** See `DueRows.rewind`. */
  rewind(): void {
    for (const rows of this.byName.values()) rows.rewind();
  }
}
