/**
 * A columnar form of recordings that compresses three times as well, for the report page. Numbers
 * are stored as differences, and the line of an event that receives a message is derived from the
 * message.
 */

import type {
  EventNumber,
  RecordedEvent,
  RecordedMessage,
  Recording,
  StateChange,
} from '../format/recording.ts';
import { messageLine } from './events.ts';

/** Plain JSON, to be read with `unpackRecording`. */
export interface PackedRecording extends Omit<Recording, 'events' | 'messages' | 'states'> {
  readonly events: Columns;
  readonly messages: Columns;
  readonly states: Columns;
}

/**
 * A table stored by column. `near` has the integer columns, delta-encoded; `far` has the others.
 */
export interface Columns {
  readonly rows: number;
  readonly far: Readonly<Record<string, readonly unknown[]>>;
  readonly near: Readonly<Record<string, readonly (number | null)[]>>;
}

export function packRecording(recording: Recording): PackedRecording {
  const { events, messages, states } = recording;
  const lines = linesOf(messages);
  const brief = events.map((event) => ({
    ...event,
    what: lines.get(event.number) === event.what ? null : event.what,
    causes: event.causes.map((cause) => event.number - cause),
  }));
  return {
    ...recording,
    events: columnsOf(brief),
    messages: columnsOf(messages),
    states: columnsOf(states),
  };
}

export function unpackRecording(packed: PackedRecording): Recording {
  const messages = rowsOf(packed.messages) as unknown as RecordedMessage[];
  const lines = linesOf(messages);
  const events = rowsOf(packed.events).map((brief) => {
    const event = brief as unknown as Omit<RecordedEvent, 'what'> & { what: string | null };
    return {
      ...event,
      what: event.what ?? lines.get(event.number) ?? '',
      causes: event.causes.map((distance) => event.number - distance),
    };
  });
  return { ...packed, events, messages, states: rowsOf(packed.states) as unknown as StateChange[] };
}

/** Maps each event that received a message to the line that describes the message. */
function linesOf(messages: readonly RecordedMessage[]): ReadonlyMap<EventNumber, string> {
  const lines = new Map<EventNumber, string>();
  for (const message of messages) {
    if (message.deliveredAt !== null) lines.set(message.deliveredAt, messageLine(message));
  }
  return lines;
}

/** Converts rows to columns. All rows must have the same keys. */
function columnsOf(rows: readonly object[]): Columns {
  const far: Record<string, readonly unknown[]> = {};
  const near: Record<string, readonly (number | null)[]> = {};
  for (const key of Object.keys(rows[0] ?? {})) {
    const values = rows.map((row) => (row as Record<string, unknown>)[key]);
    if (values.every(isIntegerOrNull)) near[key] = deltaEncode(values);
    else far[key] = values;
  }
  return { rows: rows.length, far, near };
}

function rowsOf({ rows, far, near }: Columns): Record<string, unknown>[] {
  const decoded = Object.entries(near).map(([key, steps]) => [key, deltaDecode(steps)] as const);
  const columns = [...Object.entries(far), ...decoded];
  return Array.from({ length: rows }, (_, row) =>
    Object.fromEntries(columns.map(([key, values]) => [key, values[row]])),
  );
}

function isIntegerOrNull(value: unknown): value is number | null {
  return value === null || Number.isSafeInteger(value);
}

function deltaEncode(values: readonly (number | null)[]): (number | null)[] {
  let last = 0;
  return values.map((value) => {
    if (value === null) return null;
    const step = value - last;
    last = value;
    return step;
  });
}

function deltaDecode(steps: readonly (number | null)[]): (number | null)[] {
  let last = 0;
  return steps.map((step) => {
    last += step ?? 0;
    return step === null ? null : last;
  });
}
