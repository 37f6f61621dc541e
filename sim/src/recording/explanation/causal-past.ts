/**
 * Lamport's happened-before relation. An event follows from the message it received, from the
 * request it completes, and from the previous event of the same member or client. Faults and
 * operators count only where they act on members.
 */
import type { EventNumber, RecordedEvent, Recording } from '../format/recording.ts';

/**
 * The causal past of these events, including them: ascending, and complete as far as the recording
 * goes.
 */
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

/** By number: in a cut recording an event's number is not its position. */
export function numbered(
  events: readonly RecordedEvent[],
): ReadonlyMap<EventNumber, RecordedEvent> {
  return new Map(events.map((event) => [event.number, event]));
}
