/** Proves when the bytes of an unfinished message count, and at which rate. */
import { expect, test } from 'vitest';
import { Arrivals } from '../../packages/replica/src/arrivals.ts';

/** Returns the rates that `[time, bytes]` of member 2 lead to, with 0 for no input. */
const ratesOf = (arrivals, parts) =>
  parts.map(([at, bytes]) => arrivals.note(at, 2, bytes)?.rate ?? 0);

test('a message is measured twice per heartbeat, from its first part on', () => {
  const parts = [0, 50, 100, 150, 200].map((at) => [1000 + at, 90_000 + 20 * at]);
  expect(ratesOf(new Arrivals({ leader: 0 }, 200), parts)).toEqual([0, 0, 20, 0, 20]);
});

test('with long heartbeats it is still measured four times a second', () => {
  expect(
    ratesOf(new Arrivals({ leader: 0 }, 5000), [
      [0, 1],
      [249, 5000],
      [250, 5001],
    ]),
  ).toEqual([0, 0, 20]);
});

test('a trickle does not count until its average reaches the least bandwidth', () => {
  const parts = [
    [0, 1],
    [1000, 15_001],
    [2000, 32_000],
    [2000, 32_001],
  ];
  expect(ratesOf(new Arrivals({ leader: 0 }, 200), parts)).toEqual([0, 0, 0, 16]);
});

test('the time before a message is not part of it', () => {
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

test('each peer has its own message', () => {
  const arrivals = new Arrivals({ leader: 0 }, 200);
  arrivals.note(0, 2, 100);
  expect(arrivals.note(100, 3, 50_000)).toBeNull();
  arrivals.end(3);
  expect(arrivals.note(100, 2, 5100)).toEqual({ type: 'Arriving', at: 100, from: 2, rate: 50 });
});

test('a message keeps the term in which its sender led when it began', () => {
  const raft = { leader: 2, currentTerm: 3 };
  const arrivals = new Arrivals(raft, 200);
  arrivals.note(0, 2, 100);
  Object.assign(raft, { leader: 0, currentTerm: 4 });
  expect(arrivals.note(100, 2, 5100)).toMatchObject({ ledTerm: 3 });
});
