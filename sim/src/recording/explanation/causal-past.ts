/**
 * Lamport's happened-before relation. An event follows from the message it received, from the
 * request it completes, and from the previous event of the same member or client. Faults and
 * operators count only where they act on members.
 */
import type { EventNumber, RecordedEvent, Recording } from '../format/recording.ts';

/** Returns these events and all their causes in the recording, in ascending order. */
export function causalPast(
  recording: Pick<Recording, 'events'>,
  ...events: readonly EventNumber[]
): readonly EventNumber[] {
  const byNumber = numbered(recording.events);
  const past = new Set<EventNumber>();
  const open = events.filter((event) => byNumber.has(event));
  for (let event = open.pop(); event !== undefined; event = open.pop()) {
    if (past.has(event)) continue;
    past.add(event);
    for (const cause of byNumber.get(event)?.causes ?? []) {
      if (!past.has(cause) && byNumber.has(cause)) open.push(cause);
    }
  }
  return [...past].sort((one, other) => one - other);
}

/** Indexes events by number, which in a cut recording is not their position. */
export function numbered(
  events: readonly RecordedEvent[],
): ReadonlyMap<EventNumber, RecordedEvent> {
  return new Map(events.map((event) => [event.number, event]));
}
