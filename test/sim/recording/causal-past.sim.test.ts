/**
 * Proves that `causalPast` returns all direct and indirect causes of an event, and no later event.
 * Removing events with `thinned` preserves the causal order of the remaining ones.
 */

import { describe, expect, test } from 'vitest';
import {
  causalPast,
  type Plan,
  type Recording,
  readScenario,
  record,
  relevantPast,
  scenarioToPlan,
  thinned,
} from '../../../sim/src/index.ts';

const read = readScenario({
  name: 'storm',
  cluster: { voters: 3, snapshot: { everyEntries: 15 } },
  workload: { for: '2s', clients: 3, rate: 60 },
  faults: [{ at: '700ms', crash: 'leader', restart: '100ms' }],
  liveness: false,
});
if (!read.ok) throw new Error(read.problems[0]?.message);
const { recording } = record(scenarioToPlan(read.scenario, '2') satisfies Plan);
const end = recording.events.length - 1;

/** Maps each event to its direct and indirect causes, as far as `events` records them. */
function ancestors({ events }: Pick<Recording, 'events'>): Map<number, Set<number>> {
  const known = new Map<number, Set<number>>();
  for (const { number, causes } of events) {
    const mine = new Set(causes);
    for (const cause of causes) for (const one of known.get(cause) ?? []) mine.add(one);
    known.set(number, mine);
  }
  return known;
}

describe('the causal past', () => {
  test('is closed under causes, ascending, and ends with the event', () => {
    const past = causalPast(recording, end);
    const members = new Set(past);
    expect(past.at(-1)).toBe(end);
    expect([...past].sort((a, b) => a - b)).toEqual(past);
    for (const number of past) {
      for (const cause of recording.events[number]?.causes ?? []) expect(members).toContain(cause);
    }
  });

  test('includes the fault that caused a restart, and no later events', () => {
    const boot = recording.events.find(({ kind, time }) => kind === 'Boot' && time > 0);
    const past = causalPast(recording, boot?.number ?? -1);
    const kinds = past.map((number) => recording.events[number]?.kind);
    expect(kinds).toContain('Inject');
    expect(Math.max(...past)).toBe(boot?.number);
  });

  test('keeps the order of the remaining events when it is thinned', () => {
    const isKept = (event: number): boolean => event % 7 === 0;
    const whole = ancestors(recording);
    const few = ancestors({ events: thinned(recording.events, isKept) });
    for (const [event, mine] of few) {
      const expected = [...whole.get(event)!].filter(isKept);
      expect([...mine].sort((a, b) => a - b)).toEqual(expected.sort((a, b) => a - b));
    }
  });
});

test('has no relevant events if the run has no violation', () => {
  expect(relevantPast(recording)).toEqual({ steps: [], leftOut: 0 });
});
