/** Places faults as bars beside the lanes, in columns where they overlap. */
import type { EventNumber, FaultBar, Recording } from '../../../../sim/src/index.ts';
import { outsiderText } from './liveness.ts';

export interface PlacedFault {
  readonly fault: Pick<FaultBar, 'name' | 'sentence'>;
  readonly from: EventNumber;
  /** The same as `from` if the fault has no duration. */
  readonly to: EventNumber;
  /** From 0. */
  readonly column: number;
}

/** Maximum number of columns. Further overlapping bars share the last one. */
const COLUMNS = 4;

/** `eventAt` returns the first event at or after a time. */
export function placedFaults(
  { header: { liveness }, events, faults }: Recording,
  eventAt: (micros: number) => EventNumber,
): readonly PlacedFault[] {
  const last = events.length - 1;
  const endOf = ({ event, to, healedBy, isLasting, members }: FaultBar): EventNumber => {
    const planned = healedBy ?? (to !== null ? eventAt(to) : isLasting ? last : event);
    // The liveness phase ends the faults of the healed majority without an event. If a fault also
    // struck other members, their own bars show what remains.
    const isHealed =
      liveness !== null &&
      event < liveness.event &&
      (members.length === 0 || members.some((name) => liveness.core.includes(name)));
    return isHealed ? Math.min(planned, liveness.event) : planned;
  };
  const bars = [
    ...faults.map((fault) => ({ fault, from: fault.event, to: endOf(fault) })),
    ...(liveness?.outsiders ?? []).map((outsider) => ({
      fault: { name: 'liveness phase', sentence: outsiderText(outsider) },
      from: liveness!.event,
      to: outsider.healedBy ?? last,
    })),
  ].sort((one, other) => one.from - other.from);

  const within = (event: EventNumber): EventNumber => Math.max(0, Math.min(event, last));
  const freeFrom: EventNumber[] = [];
  return bars.map((bar) => {
    const [from, to] = [within(bar.from), within(Math.max(bar.from, bar.to))];
    const free = freeFrom.findIndex((next) => next < from);
    const column = Math.min(free < 0 ? freeFrom.length : free, COLUMNS - 1);
    freeFrom[column] = Math.max(freeFrom[column] ?? 0, to);
    return { fault: bar.fault, from, to, column };
  });
}
