/**
 * Tests simulated TCP with limited bandwidth: the transfer rate, how connections share it,
 * back-pressure on writers, and changes of the limit during a transfer.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { EventKind } from '../../sim/src/index.ts';
import { property } from '../tools/property.ts';
import { simulated } from './simulated.ts';

const MEGABYTE = 8_000_000;
const constant = (ms) => ({ distribution: 'uniform', minimum: ms * 1000, mean: ms * 1000 });
const clockOf = (load) => () => load('perf_hooks').performance.now();
const sleep = (load, ms) => load('timers/promises').setTimeout(ms);

/**
 * Accepts `count` connections. Resolves with each one's bytes and read times, in order of closing.
 */
const receiver = (count) => (load) =>
  new Promise((resolve) => {
    const ended = [];
    load('net')
      .createServer((socket) => {
        const [chunks, times] = [[], []];
        socket.on('data', (chunk) => chunks.push(chunk) && times.push(clockOf(load)()));
        socket.on('end', () => {
          ended.push({ bytes: Buffer.concat(chunks), times, at: times.at(-1) });
          if (ended.length === count) resolve(ended);
        });
      })
      .listen(7000);
  });

/**
 * Sends each buffer on its own connection. Resolves with the time at which each write completed on
 * the sending host.
 */
const sender = (buffers) => async (load) => {
  await sleep(load, 5);
  const send = (bytes) =>
    new Promise((resolve) => {
      const socket = load('net').connect(7000, 'm1');
      const onAccepted = () => {
        resolve(clockOf(load)());
        socket.destroy();
      };
      if (bytes.length < 100_000) socket.write(bytes, onAccepted);
      else if (!socket.write(bytes)) socket.once('drain', onAccepted);
    });
  return Promise.all(buffers.map(send));
};

async function transfer(sizes, network, change = (_network) => {}) {
  const buffers = sizes.map((size) => Buffer.alloc(size, `${size} bytes`));
  let sentBytes = 0;
  const during = (world) => {
    const onSend = ({ message }) => {
      sentBytes += message.bytes?.length ?? 0;
    };
    world.network.trace = { onSend, onLost: () => {} };
    world.defer(500_000, EventKind.Later, 1, () => change(world.network));
  };
  const programs = [receiver(sizes.length), sender(buffers)];
  const { results } = await simulated(programs, { network, during, seed: `${network.seed ?? 1}` });
  const [received, drained] = results;
  for (const bytes of buffers) expect(received.some((one) => one.bytes.equals(bytes))).toBe(true);
  return { received, drained, sentBytes };
}

test.each([1, 300])('bytes arrive steadily and once, with a latency of %i ms', async (ms) => {
  const network = { bandwidth: MEGABYTE, latency: constant(ms) };
  const { received, sentBytes } = await transfer([3_000_000], network);
  const [{ times, at }] = received;
  expect(at - 3 * ms).toBeGreaterThan(3000);
  expect(at - 3 * ms).toBeLessThan(3050);
  expect(Math.max(...times.slice(1).map((time, n) => time - times[n]))).toBeLessThan(25);
  expect(sentBytes).toBe(3_000_000);
});

test('connections share the rate, and a small one does not wait for the large ones', async () => {
  const { received } = await transfer([1_000_000, 1_000_001, 10], { bandwidth: MEGABYTE });
  const [small, first, second] = received.map(({ at }) => at);
  expect(small).toBeLessThan(120);
  expect(first).toBeGreaterThan(1900);
  expect(second).toBeGreaterThan(2000);
  expect(second).toBeLessThan(2050);
});

test.each([
  [10_000, 900, 1000],
  [500_000, 400, 500],
  [5_000_000, 0, 20],
])(
  'a write blocks until its remaining bytes fit into a queue of %i bytes',
  async (queueBytes, from, to) => {
    const { drained } = await transfer([1_000_000], { bandwidth: MEGABYTE, queueBytes });
    expect(drained[0]).toBeGreaterThan(from);
    expect(drained[0]).toBeLessThan(to);
  },
);

test.each([
  ['a lower rate', (network) => network.tune(2, 1, { bandwidth: MEGABYTE / 2 }), 3500],
  ['a smaller queue', (network) => network.tune(2, 1, { queueBytes: 1 }), 2000],
  ['healing', (network) => network.heal([1, 2], 1000), 540],
])('%s affects bytes that are already queued, and loses none', async (_, change, end) => {
  const network = { bandwidth: MEGABYTE, queueBytes: 5_000_000 };
  const { received } = await transfer([2_000_000], network, change);
  expect(Math.abs(received[0].at - end)).toBeLessThan(40);
});

property(
  [
    fc.array(fc.integer({ min: 1, max: 300_000 }), { minLength: 1, maxLength: 3 }),
    fc.record({
      seed: fc.nat(),
      bandwidth: fc.constantFrom(256_000, MEGABYTE),
      queueBytes: fc.constantFrom(1, 1_000_000),
      latency: fc.constantFrom(constant(1), constant(300)),
      drop: fc.constantFrom(0, 50_000),
      duplicate: fc.constantFrom(0, 100_000),
      reorder: fc.constantFrom(0, 300_000),
    }),
  ],
  { numRuns: 25 },
)('an unreliable link keeps its rate, and causes no flood', async (sizes, knobs) => {
  const { received, sentBytes } = await transfer(sizes, { ...knobs, reorderWindow: 50_000 });
  const total = sizes.reduce((sum, size) => sum + size);
  expect(Math.max(...received.map(({ at }) => at))).toBeGreaterThan(
    (total * 8000) / knobs.bandwidth - 1,
  );
  expect(sentBytes).toBeLessThan(3 * total + 100_000);
});

test('a slow link splits writes that fit into a packet only if splitWrites allows it', async () => {
  const reader = (load) =>
    new Promise((resolve) => {
      const lengths = [];
      load('net')
        .createServer((socket) => {
          socket.on('data', ({ length }) => lengths.push(length));
          socket.on('end', () => resolve(lengths));
        })
        .listen(7000);
    });
  const writer = async (load) => {
    await sleep(load, 5);
    const socket = load('net').connect(7000, 'm1');
    for (let count = 0; count < 50; count += 1)
      await new Promise((resolve) => socket.write(Buffer.alloc(1001), resolve));
    socket.end();
  };
  const hasSplit = async (splitWrites) => {
    const network = { bandwidth: MEGABYTE / 10, latency: constant(1), splitWrites };
    const { results } = await simulated([reader, writer], { network });
    return results[0].some((length) => length % 1001 !== 0);
  };
  expect([await hasSplit(true), await hasSplit(false)]).toEqual([true, false]);
});
