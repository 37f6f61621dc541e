/**
 * Layout of the shown events and messages: one row for each event, and a message from the row that
 * sent it to the row that received it. Rows are not to scale in time, or a run would be short
 * bursts between long gaps. An index finds the messages that cross a range of rows.
 */
import type { RecordedMessage } from '#simulator';
import { endsOf } from './connections.ts';
import { countWhile } from './count-while.ts';
import type { Lane, Position, RunModel } from './run-model.ts';

export type Row = number;

/** All events, the causal past of the violation, or only its relevant steps. */
export type Filter = 'all' | 'past' | 'steps';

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

export function layoutOf(model: RunModel, filter: Filter): Layout {
  const rows = rowsOf(model, filter);
  const exact = new Map(rows.map((position, row) => [position, row]));
  const rowOf = (position: Position): Row =>
    exact.get(position) ?? Math.max(0, countWhile(rows, (row) => row <= position) - 1);

  const busy = new Set(model.run.recording.header.about.members);
  for (const position of rows) {
    const { number, where, did } = model.events[position]!;
    for (const name of model.connections.lanesAt.get(number) ?? []) busy.add(name);
    for (const name of [where, ...did.map(({ member }) => member ?? where)]) busy.add(name);
  }
  // A message to an idle member is still drawn, if all events are.
  if (filter === 'all') for (const one of model.run.recording.messages) busy.add(endsOf(one)[1]);
  const arrows = model.run.recording.messages.flatMap(
    (one) => placed(one, model, exact, rowOf, filter) ?? [],
  );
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

function rowsOf({ events, past, sent, steps }: RunModel, filter: Filter): readonly Position[] {
  // A slow message arrives in hundreds of parts, most of which have no effect.
  const all = [...events.keys()].filter((position) => {
    const { kind, did, number } = events[position]!;
    return kind !== 'Arriving' || did.length > 0 || sent.has(number) || steps.has(position);
  });
  if (filter === 'all') return all;
  return all.filter((position) => (filter === 'past' ? past : steps).has(position));
}

/** Places a message between two rows. Among the relevant steps, one end that is shown suffices. */
function placed(
  message: RecordedMessage,
  model: RunModel,
  exact: ReadonlyMap<Position, Row>,
  rowOf: Layout['rowOf'],
  filter: Filter,
): PlacedArrow | null {
  const { sentBy, deliveredAt, lost } = message;
  const start = model.positionOf(sentBy);
  const from = start === null ? undefined : exact.get(start);
  if (deliveredAt !== null) {
    const end = model.positionOf(deliveredAt);
    if (start === null || end === null) return null;
    const to = exact.get(end);
    const arrow = {
      message,
      delivery: 'delivered',
      isPast: model.past.has(start) && model.past.has(end),
    } as const;
    if (from !== undefined && to !== undefined) return { ...arrow, from, to };
    // How an entry travelled says nothing about a mistake in the machine.
    if (filter !== 'steps' || model.run.recording.header.diagnosis?.isComplete) return null;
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

/**
 * Returns the next visible position in `wanted`, going from `from` in `direction`, or `from` itself
 * if there is none.
 */
export function nextAmong(
  layout: Layout,
  wanted: ReadonlySet<Position>,
  from: Position,
  direction: 1 | -1,
): Position {
  const { rows } = layout;
  const start = layout.rowOf(from);
  // If `from` is hidden, `start` is the row before it, and a backward search must include that row.
  const isOn = rows[start] === from;
  for (let row = isOn || direction > 0 ? start + direction : start; ; row += direction) {
    const position = rows[row];
    if (position === undefined) return from;
    if (wanted.has(position)) return position;
  }
}
