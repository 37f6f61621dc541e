/** Finds events by their number, or by the text that the page shows for them. */
import type { Position, RunModel } from './run-model.ts';

/** `#57` finds that event. Any other query finds the events that contain it, in any case. */
export function search(model: RunModel, query: string): Position[] {
  const { events, steps, sent, milestones } = model;
  const wanted = query.trim().toLowerCase();
  if (wanted === '') return [];
  if (/^#\d+$/.test(wanted)) return [Number(wanted.slice(1))].filter((event) => event in events);

  const has = (text: string): boolean => text.toLowerCase().includes(wanted);
  const listed = new Set(milestones.filter(({ text }) => has(text)).map((one) => one.position));
  return events
    .filter(
      ({ number, what, did }) =>
        listed.has(number) ||
        has(what) ||
        has(steps.get(number) ?? '') ||
        did.some(({ line }) => has(line)) ||
        // A message that has arrived is found in the event that received it.
        sent
          .get(number)
          ?.some((one) => one.deliveredAt === null && has(`${one.type} ${one.detail}`)),
    )
    .map(({ number }) => number);
}
