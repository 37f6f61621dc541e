/**
 * Removes events and keeps their order: a missing cause is replaced by its nearest causes that are
 * kept.
 */
import type { EventNumber, RecordedEvent } from './recording.ts';

/** `events` must be in ascending order. */
export function thinned(
  events: readonly RecordedEvent[],
  isKept: (event: EventNumber) => boolean,
): readonly RecordedEvent[] {
  /** By removed event: its nearest causes that are kept. */
  const replacements = new Map<EventNumber, readonly EventNumber[]>();
  const kept: RecordedEvent[] = [];
  for (const event of events) {
    const causes = new Set<EventNumber>();
    for (const cause of event.causes) {
      for (const one of replacements.get(cause) ?? [cause]) causes.add(one);
    }
    const sorted = [...causes].sort((one, other) => one - other);
    if (isKept(event.number)) kept.push({ ...event, causes: sorted });
    else replacements.set(event.number, sorted);
  }
  return kept;
}
