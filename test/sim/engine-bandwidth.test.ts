/** Tests links with limited bandwidth on the simulated network alone, without any members. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { EventQueue, Network, Randomness } from '../../sim/src/index.ts';
import { CALM_NETWORK } from '../../sim/src/scenario/defaults.ts';
import { property } from '../tools/property.ts';

const LATENCY = 1000;
/** A bandwidth of 1 MB/s in bits per second, at which one byte takes one microsecond. */
const MEGABYTE = 8_000_000;
const TYPES = ['Note', 'ClientRequest', 'ClientReply'];
const WIRE = { types: TYPES, numberOf: (type) => TYPES.indexOf(type), sizeOf: ({ size }) => size };

function bench(knobs, seed = 1) {
  const queue = new EventQueue();
  const host = { now: 0, launch: (flight, at) => queue.push(at, 0, 0, 0, flight) };
  const latency = { distribution: 'uniform', minimum: LATENCY, mean: LATENCY };
  const planned = { ...CALM_NETWORK, latency, ...knobs };
  const network = new Network(host, new Randomness([seed, 2, 3, 4]), planned, 1, false, WIRE);
  network.deliversParts = true;
  network.sizeOfClientMessage = WIRE.sizeOf;
  for (const id of [1, 2]) network.addMember(id);

  /** Messages and their parts, in the order of arrival. */
  const all = [];
  const runTo = (time = Infinity) => {
    while (queue.nextTime <= time && queue.nextTime < Infinity) {
      queue.pop();
      host.now = queue.time;
      const flight = queue.item;
      if (!network.arrive(flight)) continue;
      const { message, part, waited } = flight;
      all.push({ ...message, at: host.now, part, waited });
      network.recycle(flight);
    }
    if (time < Infinity) host.now = time;
    return all.filter(({ part }) => part === 0);
  };
  let sent = 0;
  const send = (size, from = 1) => network.send(from, 3 - from, 'Note', '', { id: sent++, size });
  return { network, all, runTo, send };
}

property([
  fc.array(fc.record({ gap: fc.nat(50_000), size: fc.integer({ min: 1, max: 60_000 }) }), {
    maxLength: 12,
  }),
  fc.integer({ min: 100_000, max: 100_000_000 }),
])('a link keeps the order, and sends at its rate whenever something waits', (sends, bandwidth) => {
  const { runTo, send } = bench({ bandwidth });
  let [time, freeAt] = [0, 0];
  const expected = sends.map(({ gap, size }) => {
    time += gap;
    runTo(time);
    send(size);
    const waited = Math.max(0, freeAt - time);
    freeAt = time + waited + (size * 8e6) / bandwidth;
    return { waited, at: freeAt + LATENCY };
  });

  const arrivals = runTo();
  expect(arrivals.map(({ id }) => id)).toEqual(sends.map((_, id) => id));
  // Allow for rounding: a link sends in slices of up to 20 ms, and rounds the duration of each up
  // to a whole microsecond.
  const rounding = sends.length + freeAt / 20_000 + 1;
  for (const { id, at, waited } of arrivals) {
    expect(at).toBeGreaterThanOrEqual(Math.floor(expected[id].at));
    expect(at - expected[id].at).toBeLessThan(rounding);
    expect(Math.abs(waited - expected[id].waited)).toBeLessThan(rounding);
  }
});

property([fc.nat(), fc.array(fc.integer({ min: 1, max: 90_000 }), { maxLength: 8 })])(
  'parts precede their message, also if it may overtake others',
  (seed, sizes) => {
    const latency = { distribution: 'exponential', minimum: 100, mean: 100_000 };
    const knobs = { bandwidth: MEGABYTE, latency, reorder: 500_000, reorderWindow: 1000 };
    const { all, runTo, send } = bench(knobs, seed);
    for (const size of sizes) send(size);
    runTo();
    sizes.forEach((size, id) => {
      const parts = Array.from(
        { length: Math.ceil(size / 20_000) - 1 },
        (_, n) => (n + 1) * 20_000,
      );
      expect(all.filter((one) => one.id === id).map(({ part }) => part)).toEqual([...parts, 0]);
    });
  },
);

test('each direction has its own rate', () => {
  const { runTo, send } = bench({ bandwidth: MEGABYTE });
  send(50_000, 1);
  send(50_000, 2);
  expect(runTo().map(({ at }) => at)).toEqual([51_000, 51_000]);
});

test.each([
  ['a lower rate', (network) => network.tune(1, 2, { bandwidth: MEGABYTE / 2 }), 160_000, 360_000],
  ['a higher rate', (network) => network.tune(1, 2, { bandwidth: MEGABYTE * 2 }), 70_000, 120_000],
  ['the end of the fault', (_, undo) => undo(), 40_000, 40_000],
  ['healing', (network) => network.heal([1, 2], 2), 30_000, 30_000],
])('%s affects messages that are already queued', (_, change, first, second) => {
  const { network, runTo, send } = bench({});
  const undo = network.tune(null, null, { bandwidth: MEGABYTE });
  send(100_000);
  send(100_000);
  runTo(30_000);
  change(network, undo);
  expect(runTo()).toMatchObject([
    { id: 0, at: first + LATENCY, waited: 0 },
    { id: 1, at: second + LATENCY, waited: first },
  ]);
});

test('a full queue loses messages of members, and none of clients', () => {
  const { network, runTo, send } = bench({ bandwidth: MEGABYTE, queueBytes: 2500 });
  for (const size of [1000, 1000, 1000, 500]) send(size);
  expect(runTo().map(({ id }) => id)).toEqual([0, 1, 3]);
  // An empty queue takes a message of any size.
  send(9000);
  for (const id of ['a', 'b', 'c']) network.sendRequest(0, 1, { id, size: 4000 });
  expect(runTo().map(({ id }) => id)).toEqual([0, 1, 3, 'a', 'b', 4, 'c']);
  expect(network.counts.evicted).toBe(1);
});
