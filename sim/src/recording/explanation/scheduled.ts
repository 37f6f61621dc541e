/**
 * The events that the steps of a schedule have caused. An explanation shows them all: each step of
 * a shrunk schedule is needed, also one that matters only because its news never arrives.
 */
import type { RecordedEvent, Recording } from '../format/recording.ts';

/** The steps that came just after this event, and have caused none themselves. */
export const silentStepsAfter = ({ did }: RecordedEvent): string[] =>
  did.flatMap((action) => (action.type === 'step' ? action.step : []));

/** After the step `heal`, a run goes on by itself. */
export function scheduledEvents({ header, events }: Recording): readonly RecordedEvent[] {
  if (!header.isSchedule) return [];
  const healed = events.findIndex((event) => silentStepsAfter(event).includes('heal'));
  return healed < 0 ? events : events.slice(0, healed + 1);
}

/** Every run begins with the start of each member, which needs no step. */
export const isOfAStep = (event: RecordedEvent): boolean =>
  event.kind !== 'Boot' || event.causes.length > 0 || silentStepsAfter(event).length > 0;

/** Describes a deadline, a completed write or a restart. Null for any other event. */
export function ownInputOf({ kind, where, causes }: RecordedEvent): string | null {
  if (kind === 'Tick') return `the deadline of ${where} passes`;
  if (kind === 'Persisted') return `what ${where} wrote is durable`;
  return kind === 'Boot' && causes.length > 0 ? `${where} starts from its disk` : null;
}
