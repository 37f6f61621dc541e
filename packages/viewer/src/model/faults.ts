/** Places faults as bars beside the lanes, in columns where they overlap. */
import type { FaultBar } from '#simulator';
import type { Position, RunModel } from './run-model.ts';

export interface PlacedFault {
  readonly fault: FaultBar;
  readonly from: Position;
  /** The same as `from` if the fault has no duration. */
  readonly to: Position;
  /** From 0. */
  readonly column: number;
}

/** Maximum number of columns. Further overlapping bars share the last one. */
const COLUMNS = 4;

export function barColumns(model: RunModel): readonly PlacedFault[] {
  const { events, run, positionOf, positionAt } = model;
  const freeFrom: Position[] = [];
  return run.recording.faults.map((fault) => {
    const from = positionOf(fault.event) ?? Math.min(positionAt(fault.from), events.length - 1);
    const healed = fault.healedBy === null ? null : positionOf(fault.healedBy);
    const open = fault.isLasting ? events.length - 1 : from;
    const to = Math.max(
      from,
      healed ?? (fault.to === null ? open : Math.min(positionAt(fault.to), events.length - 1)),
    );

    const free = freeFrom.findIndex((next) => next < from);
    const column = Math.min(free < 0 ? freeFrom.length : free, COLUMNS - 1);
    freeFrom[column] = Math.max(freeFrom[column] ?? 0, to);
    return { fault, from, to, column };
  });
}
