/** Proves when a partly received message is reported to the core, and with which rate. */
import { expect, test } from 'vitest';
import { Arrivals } from '../../packages/replica/src/arrivals.ts';

/**
 * Feeds `[time, bytes]` pairs from member 2. Returns each reported rate, or 0 if there was none.
 */
const ratesOf = (arrivals, parts) =>
  parts.map(([at, bytes]) => arrivals.note(at, 2, bytes)?.rate ?? 0);

test('the rate of an arriving message is measured twice per heartbeat interval', () => {
  const parts = [0, 50, 100, 150, 200].map((at) => [1000 + at, 90_000 + 20 * at]);
  expect(ratesOf(new Arrivals({ leader: 0 }, 200), parts)).toEqual([0, 0, 20, 0, 20]);
});

test('with a long heartbeat interval, the rate is still measured four times a second', () => {
  expect(
    ratesOf(new Arrivals({ leader: 0 }, 5000), [
      [0, 1],
      [249, 5000],
      [250, 5001],
    ]),
  ).toEqual([0, 0, 20]);
});

test('a slow message is not reported until its average rate reaches MIN_BANDWIDTH', () => {
  const parts = [
    [0, 1],
    [1000, 15_001],
    [2000, 32_000],
    [2000, 32_001],
  ];
  expect(ratesOf(new Arrivals({ leader: 0 }, 200), parts)).toEqual([0, 0, 0, 16]);
});

test('idle time before a message does not lower its measured rate', () => {
  const arrivals = new Arrivals({ leader: 0 }, 200);
  arrivals.note(0, 2, 100);
  arrivals.end(2);
  expect(
    ratesOf(arrivals, [
      [9000, 200],
      [9100, 10_200],
    ]),
  ).toEqual([0, 100]);
});

test('the messages of different peers are measured separately', () => {
  const arrivals = new Arrivals({ leader: 0 }, 200);
  arrivals.note(0, 2, 100);
  expect(arrivals.note(100, 3, 50_000)).toBeNull();
  arrivals.end(3);
  expect(arrivals.note(100, 2, 5100)).toEqual({ type: 'Arriving', at: 100, from: 2, rate: 50 });
});

test("a leader's message is reported with the term in which it began to arrive", () => {
  const raft = { leader: 2, currentTerm: 3 };
  const arrivals = new Arrivals(raft, 200);
  arrivals.note(0, 2, 100);
  Object.assign(raft, { leader: 0, currentTerm: 4 });
  expect(arrivals.note(100, 2, 5100)).toMatchObject({ ledTerm: 3 });
});
