/**
 * The events that the steps of a schedule have caused. An explanation shows them all: each step of
 * a shrunk schedule is needed, also one that matters only because its news never arrives.
 */
import type { RecordedEvent, Recording } from '../format/recording.ts';

/** The steps that came just before this event, and have caused none themselves. */
export const silentStepsBefore = ({ did }: RecordedEvent): string[] =>
  did.flatMap((action) => (action.type === 'step' ? action.step : []));

/** After the step `heal`, a run goes on by itself. */
export function scheduledEvents({ header, events }: Recording): readonly RecordedEvent[] {
  if (!header.isSchedule) return [];
  const healed = events.findIndex((event) => silentStepsBefore(event).includes('heal'));
  return healed < 0 ? events : events.slice(0, healed + 1);
}

/** Whether the event is the start of a member with which every run begins. */
export const isFirstBoot = ({ kind, causes }: RecordedEvent): boolean =>
  kind === 'Boot' && causes.length === 0;
