/**
 * Layout of the shown events and messages: one row for each event, and a message from the row that
 * sent it to the row that received it. Rows are not to scale in time, or a run would be short
 * bursts between long gaps. An index finds the messages that cross a range of rows.
 */
import type { RecordedMessage } from '../../../../sim/src/index.ts';
import { endsOf } from './connections.ts';
import { countWhile } from './count-while.ts';
import type { Lane, Position, RunModel } from './run-model.ts';
import type { Filter } from './shown-events.ts';

export type Row = number;

export interface PlacedArrow {
  readonly message: RecordedMessage;
  readonly from: Row;
  readonly to: Row;
  /** `flying` means that it was still in flight when the recording ended. */
  readonly delivery: 'delivered' | 'lost' | 'flying';
  /** Part of the violation's causal past. */
  readonly isPast: boolean;
  /** The end whose event is not shown. It then lies below its row. */
  readonly hidden?: 'sending' | 'delivery';
  /** Only one arrow that ends in a row is labelled, so that no labels overlap. */
  readonly isLabelled?: boolean;
}

export interface Layout {
  readonly filter: Filter;
  /** Position of each row, ascending. */
  readonly rows: readonly Position[];
  /** The lanes in which one of these rows happens, and those of the violation's members. */
  readonly lanes: readonly Lane[];
  /** The row of this position, or the nearest one before it; 0 if there is none. */
  rowOf(position: Position): Row;
  /** Messages that cross rows [first, last]. */
  arrowsIn(first: Row, last: Row): readonly PlacedArrow[];
}

const BUCKET = 32;

const isReceived = ({ delivery, hidden }: PlacedArrow): boolean =>
  delivery === 'delivered' && hidden !== 'delivery';

export function layoutOf(model: RunModel, filter: Filter, rows: readonly Position[]): Layout {
  const exact = new Map(rows.map((position, row) => [position, row]));
  const rowOf = (position: Position): Row =>
    exact.get(position) ?? Math.max(0, countWhile(rows, (row) => row <= position) - 1);

  const busy = new Set(model.run.recording.header.about.members);
  for (const position of rows) {
    const { number, where, did } = model.events[position]!;
    for (const name of model.connections.lanesAt.get(number) ?? []) busy.add(name);
    for (const name of [where, ...did.map(({ member }) => member ?? where)]) busy.add(name);
  }
  const [firstEvent = 0, lastEvent = 0] = [rows[0], rows.at(-1)];
  const isInPart = (event: Position): boolean => event >= firstEvent && event <= lastEvent;
  const arrows = model.run.recording.messages
    .filter(({ sentBy, deliveredAt }) => isInPart(sentBy) || isInPart(deliveredAt ?? -1))
    .flatMap((one) => placed(one, model, exact, rowOf, filter) ?? []);
  // A message to an idle member is still drawn, if all events are.
  if (filter === 'all') for (const { message } of arrows) busy.add(endsOf(message)[1]);
  for (const arrow of arrows) if (isReceived(arrow)) busy.add(endsOf(arrow.message)[0]);
  const lanes = model.lanes.filter(({ name }) => busy.has(name));

  const buckets: PlacedArrow[][] = [];
  const labelled = new Set(arrows.filter(isReceived).map(({ to }) => to));
  for (const one of arrows) {
    if (!endsOf(one.message).every((lane) => busy.has(lane))) continue;
    const arrow = {
      ...one,
      isLabelled: isReceived(one) || (one.delivery === 'lost' && !labelled.has(one.to)),
    };
    if (arrow.isLabelled) labelled.add(arrow.to);
    const [first, last] = [
      Math.floor(Math.max(0, arrow.from) / BUCKET),
      Math.floor(arrow.to / BUCKET),
    ];
    for (let bucket = first; bucket <= last; bucket += 1) {
      const known = buckets[bucket] ?? [];
      known.push(arrow);
      buckets[bucket] = known;
    }
  }

  const arrowsIn = (first: Row, last: Row): readonly PlacedArrow[] => {
    const found = new Set<PlacedArrow>();
    for (let n = Math.max(0, Math.floor(first / BUCKET)); n <= Math.floor(last / BUCKET); n += 1) {
      for (const arrow of buckets[n] ?? []) {
        if (arrow.from <= last && arrow.to >= first) found.add(arrow);
      }
    }
    return [...found];
  };
  return { filter, rows, lanes, rowOf, arrowsIn };
}

/**
 * Places a message between two rows. One end that is shown suffices among the relevant steps, and
 * among all events, where the other end lies in another part of the run.
 */
function placed(
  message: RecordedMessage,
  model: RunModel,
  exact: ReadonlyMap<Position, Row>,
  rowOf: Layout['rowOf'],
  filter: Filter,
): PlacedArrow | null {
  const { sentBy: start, deliveredAt: end, lost } = message;
  const from = exact.get(start);
  if (end !== null) {
    const to = exact.get(end);
    const arrow = {
      message,
      delivery: 'delivered',
      isPast: model.past.has(start) && model.past.has(end),
    } as const;
    if (from !== undefined && to !== undefined) return { ...arrow, from, to };
    // How an entry travelled says nothing about a mistake in the machine.
    if (filter === 'steps' && model.run.recording.header.diagnosis?.isComplete) return null;
    if (filter === 'past') return null;
    if (to !== undefined)
      return { ...arrow, from: Math.min(rowOf(start), to - 1), to, hidden: 'sending' };
    return from === undefined ? null : { ...arrow, from, to: rowOf(end), hidden: 'delivery' };
  }

  if (from === undefined) return null;
  if (lost === null) return { message, from, to: from + 1, delivery: 'flying', isPast: false };
  // A message lost on arrival reaches the row of that time. One lost when it was sent is a stub.
  const isArrival = lost.at > message.sentAt;
  const to = isArrival ? rowOf(model.positionAt(lost.at)) : from + 1;
  return { message, from, to: Math.max(to, from + 1), delivery: 'lost', isPast: false };
}

/** The first row at or after this position; the number of rows if there is none. */
export function rowFrom({ rows, rowOf }: Layout, position: Position): Row {
  const row = rowOf(position);
  return (rows[row] ?? Infinity) < position ? row + 1 : row;
}
