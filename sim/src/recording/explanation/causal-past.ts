/**
 * Lamport's happened-before relation. An event follows from the message it received, from the
 * request it completes, and from the previous event of the same member or client. Faults and
 * operators count only where they act on members.
 */
import type { EventNumber, Recording } from '../format/recording.ts';

/** Returns these events and all their causes in the recording, in ascending order. */
export function causalPast(
  recording: Pick<Recording, 'events'>,
  ...events: readonly EventNumber[]
): readonly EventNumber[] {
  // After `thinned`, the number of an event is not its index.
  const byNumber = new Map(recording.events.map((event) => [event.number, event]));
  const past = new Set(events.filter((event) => byNumber.has(event)));
  // The loop also visits the events that it adds.
  for (const event of past) {
    for (const cause of byNumber.get(event)!.causes) if (byNumber.has(cause)) past.add(cause);
  }
  return [...past].sort((one, other) => one - other);
}
