/** What a step of a finding has done to effects. A transcript never counts these among the rows. */
import type { StateComparison } from '../../../../../sim/src/index.ts';
import type { Taken, WaitingEffect } from '../runner/steps.ts';
import { discardsResult } from '../tables/step-effects.ts';
import { showCall } from '../view.ts';
import { withDates } from './dates.ts';

export const NOTHING = 'nothing';
/** A step shows this many events of one kind, and the number of the others. */
const MAX_OF_KIND = 10;

interface EffectEvent {
  /** Such as `emits charge`. */
  readonly kind: string;
  readonly line: string;
  readonly row: StateComparison['rows'][number];
}

const callOf = ({ name, input }: WaitingEffect): string => withDates(showCall(name, input));

function eventOf(kind: string, line: string, path: string, values: [string, string]): EffectEvent {
  return { kind, line, row: { path, values, isChanged: true } };
}

function ending(verb: string, effect: WaitingEffect, end: string): EffectEvent {
  const path = `the effect ${callOf(effect)}`;
  return eventOf(`${verb} ${effect.name}`, `${path}: pending -> ${end}`, path, ['pending', end]);
}

function allEventsOf({ transactions, waiting, emitted, abandoned }: Taken): EffectEvent[] {
  const discarded = transactions
    .filter(({ task, outcome }) => discardsResult(task, outcome))
    .map(({ task }) => waiting.find(({ key }) => key === task.call!.effect)!);
  return [
    ...discarded.map((effect) => ({
      ...ending('discards the result of', effect, 'its result is discarded'),
      line: 'discards the result',
    })),
    ...emitted.map((effect) =>
      eventOf(`emits ${effect.name}`, `emits ${callOf(effect)}`, 'effects', [
        NOTHING,
        callOf(effect),
      ]),
    ),
    ...abandoned.map((effect) =>
      ending('abandons', effect, `abandoned (${effect.abandoned!.reason})`),
    ),
  ];
}

function countsOf(events: readonly EffectEvent[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { kind } of events) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  return counts;
}

export function effectEventsOf(taken: Taken): EffectEvent[] {
  const all = allEventsOf(taken);
  const [totals, seen] = [countsOf(all), new Map<string, number>()];
  return all.flatMap((event) => {
    const { kind } = event;
    const [total, count] = [totals.get(kind)!, (seen.get(kind) ?? 0) + 1];
    seen.set(kind, count);
    if (count <= MAX_OF_KIND || total === MAX_OF_KIND + 1) return event;
    const line = `${kind} ${total - MAX_OF_KIND} more times`;
    return count === total ? eventOf(kind, line, 'effects', [NOTHING, line]) : [];
  });
}

/** For steps that are folded: ` (emits charge: 96)`, or '' if they concern no effect. */
export function effectsSummary(steps: readonly Taken[]): string {
  const counts = Array.from(countsOf(steps.flatMap(allEventsOf)), (entry) => entry.join(': '));
  return counts.length === 0 ? '' : ` (${counts.join(', ')})`;
}
