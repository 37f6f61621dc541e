/**
 * Proves that `causalPast` returns all direct and indirect causes of an event, and no later event.
 * Removing events with `thinned` preserves the causal order of the remaining ones. A recording that
 * is cut to a range of events shows the same states as the full recording, and reports what it
 * omits.
 */

import { describe, expect, test } from 'vitest';
import {
  causalPast,
  cutRecording,
  type Plan,
  type Recording,
  readScenario,
  record,
  relevantPast,
  scenarioToPlan,
  stateAt,
  thinned,
} from '#simulator';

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

describe('a cut recording', () => {
  test('holds its range, reports what it omitted, and has the same states', () => {
    const cut = cutRecording(recording, { last: 100 });
    expect(cut.events).toHaveLength(100);
    expect(cut.header.leftOut).toMatchObject({ from: end - 99, to: end + 1, kept: 0 });
    expect(cut.header.leftOut?.events).toBe(recording.events.length - 100);
    for (const event of [end - 99, end - 50, end]) {
      expect([...stateAt(cut, event)].sort()).toEqual([...stateAt(recording, event)].sort());
    }
    const numbers = new Set(cut.events.map(({ number }) => number));
    for (const { causes } of cut.events) for (const one of causes) expect(numbers).toContain(one);
    expect(cutRecording(recording, { from: 0, to: Infinity })).toBe(recording);
  });

  test('keeps the causes of a violation, even outside its range', () => {
    const isLeading = ({ did }: Recording['events'][number]) =>
      did.some((deed) => deed.type === 'role' && deed.role === 'leader');
    const elected = recording.events.find(isLeading)?.number ?? -1;
    const { header } = recording;
    const about = { members: ['n1'], terms: [1], indexes: [], operations: [] };
    const broken = { ...header, verdict: 'violation', rule: 'S1', violation: end, about } as const;
    const cut = cutRecording({ ...recording, header: broken }, { last: 50 });
    expect(cut.events.map(({ number }) => number)).toContain(elected);
    expect(cut.header.leftOut?.kept).toBeGreaterThan(0);
    expect([...stateAt(cut, elected)]).toEqual([...stateAt(recording, elected)]);
  });
});

test('has no relevant events if the run has no violation', () => {
  expect(relevantPast(recording)).toEqual({ steps: [], leftOut: 0 });
});
