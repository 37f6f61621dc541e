/**
 * Tests flow control over a modelled link with unlimited buffers. Proves that frames arrive whole
 * and in order within their lane (a queue of the sender), that the link stays busy, that an urgent
 * frame overtakes bulk data, and that a reader below the minimum bandwidth counts as stalled.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  bytePort,
  encodeClient,
  Flow,
  FrameDecoder,
  PartDecoder,
  readClientFrame,
} from '../../packages/wire/src/index.ts';

const STEP = 5;

/** Connects two ends by a modelled link. `rate` is in bytes per ms, and `delay` in ms each way. */
function linked(rate, delay) {
  const link = { now: 0, rate };
  const ends = [0, 1].map(() => {
    const end = {
      buffered: [],
      flying: [],
      decoder: new FrameDecoder(),
      parts: new PartDecoder(),
      events: [],
      flow: new Flow(
        bytePort(
          () => link.now,
          (frame) => end.buffered.push(frame),
        ),
      ),
    };
    return end;
  });
  const take = (end, { frames }) => {
    for (const frame of frames) {
      const { message } = readClientFrame(frame);
      if (message.type === 'receipt') end.flow.onReceipt(message.bytes);
      else if (message.type === 'part') take(end, end.parts.push(message));
      else end.events.push({ id: message.requestId, size: message.value.length, at: link.now });
    }
  };
  const carry = (from, to) => {
    for (let left = link.rate * STEP; left > 0 && from.buffered.length > 0;) {
      const bytes = from.buffered[0].subarray(0, left);
      from.buffered[0] = from.buffered[0].subarray(left);
      if (from.buffered[0].length === 0) from.buffered.shift();
      from.flying.push({ bytes, at: link.now + delay });
      left -= bytes.length;
    }
    while (from.flying[0]?.at <= link.now) {
      const { bytes } = from.flying.shift();
      to.flow.onBytes(bytes.length);
      take(to, to.decoder.push(bytes));
    }
  };
  const [sender, receiver] = ends;
  const runUntil = (isDone) => {
    for (; !isDone(); link.now += STEP) {
      expect(link.now).toBeLessThan(200_000);
      carry(sender, receiver);
      carry(receiver, sender);
    }
  };
  const send = (requestId, size, lane) => {
    const frame = encodeClient({ type: 'event', requestId, index: 1, value: new Uint8Array(size) });
    sender.flow.send(frame, frame.length, lane);
  };
  sender.flow.agree();
  runUntil(() => link.now > 2 * delay + 2 * STEP);
  return { link, send, runUntil, flow: sender.flow, events: receiver.events };
}

test('frames of any size arrive whole, and in the order of their lane', async () => {
  const frame = fc.tuple(fc.constantFrom(0, 900, 30_000, 300_000), fc.constantFrom(0, 1, null));
  await fc.assert(
    fc.property(fc.array(frame, { maxLength: 12 }), (frames) => {
      const { send, runUntil, events } = linked(2500, 20);
      for (const [n, [size, lane]] of frames.entries()) send(n + 1, size, lane);
      runUntil(() => events.length === frames.length);
      for (const lane of [0, 1, null]) {
        const arrived = events.filter(({ id }) => frames[id - 1][1] === lane);
        expect(arrived.map(({ id, size }) => [id, size])).toEqual(
          frames.flatMap(([size, own], n) => (own === lane ? [[n + 1, size]] : [])),
        );
      }
    }),
    { numRuns: 25 },
  );
});

test.each([
  [62, 10],
  [250, 300],
  [1000, 100],
  [2500, 300],
])(
  'at %d bytes/ms and %d ms delay, bulk data fills the link but urgent frames overtake it',
  (rate, delay) => {
    const { link, send, runUntil, events } = linked(rate, delay);
    const size = Math.min(3_900_000, 16_000 * rate);
    const began = link.now;
    send(1, size, 1);
    runUntil(() => link.now - began > size / rate / 2);
    const askedAt = link.now;
    send(2, 10, null);
    runUntil(() => events.length === 2);
    expect(events.map(({ id }) => id)).toEqual([2, 1]);
    expect(events[0].at - askedAt).toBeLessThan(1500 + delay);
    expect(events[1].at - began).toBeLessThan(1.3 * (size / rate + 2 * delay));
  },
);

test('at 512 kbit/s, an urgent frame soon overtakes the first upload', () => {
  for (const delay of [10, 300]) {
    const { link, send, runUntil, events } = linked(64, delay);
    const began = link.now;
    send(1, 1_000_000, 0);
    send(2, 10, null);
    runUntil(() => events.length === 1);
    expect(events[0].at - began).toBeLessThan(1100 + 3 * delay);
  }
});

test('a reader counts as stalled only if it is below the minimum bandwidth', () => {
  const { link, send, runUntil, flow } = linked(20, 10);
  send(1, 2_000_000, 1);
  runUntil(() => link.now > 20_000);
  expect(flow.stalledFor).toBeLessThan(500);
  link.rate = 8;
  runUntil(() => link.now > 45_000);
  expect(flow.stalledFor).toBeGreaterThan(10_000);
});

test('a frame that is sent in parts is refused if it is itself a part, or exceeds the size limit', () => {
  const part = (bytes) => ({ type: 'part', lane: 0, bytes });
  const nested = encodeClient(part(new Uint8Array(100)));
  expect(new PartDecoder().push(part(nested))).toMatchObject({ code: 'WRONG_KIND' });
  expect(new PartDecoder(50).push(part(nested))).toMatchObject({ code: 'TOO_LARGE' });
});

test('the window grows again after the round trip has become longer', () => {
  let [now, written] = [0, 0];
  const flow = new Flow(
    bytePort(
      () => now,
      (frame) => {
        written += frame.length;
      },
    ),
  );
  flow.onReceipt(0);
  flow.send(new Uint8Array(1_000_000), 1_000_000, 0);
  // Once per round trip, the receiver acknowledges all bytes sent so far. If the send window kept
  // its initial size, the transfer would need 15 round trips.
  for (now = 400; now <= 5 * 400; now += 400) flow.onReceipt(written);
  expect(flow.backlog).toBe(0);
});

test('a receipt that will soon be due follows a reply, and is not sent again', () => {
  let now = 0;
  const written = [];
  const flow = new Flow(
    bytePort(
      () => now,
      (frame) => written.push(frame),
    ),
  );
  const receiptsAt = (time, action) => {
    now = time;
    written.length = 0;
    action();
    return written.length;
  };
  flow.agree();
  flow.onBytes(600);
  expect(receiptsAt(10, () => flow.reportEarly())).toBe(0);
  expect(receiptsAt(30, () => flow.reportEarly())).toBe(1);
  expect(receiptsAt(60, () => flow.onBytes(600))).toBe(0);
});
