/** Proves that the report on a busy run names the hosts that send, and their true rate. */
import { expect, test } from 'vitest';
import { Exchanges } from '../../packages/programs/src/run/exchange.ts';
import { simulated } from './simulated.ts';

/** A program that sends each burst of `[after ms, count]` datagrams to the machine `to`. */
const sender =
  (to, ...bursts) =>
  async (load) => {
    const socket = load('dgram').createSocket('udp4');
    for (const [ms, count] of bursts) {
      await load('timers/promises').setTimeout(ms);
      for (let sent = 0; sent < count; sent += 1) socket.send('ping', 5000, `10.0.0.${to}`);
    }
  };

async function reportAfter(...programs) {
  let exchanges: Exchanges;
  await simulated(programs, {
    during: (world) => {
      exchanges = new Exchanges(world);
    },
  });
  return exchanges.describe();
}

test('both hosts are named, although the latest hundreds of messages are from one', async () => {
  expect(await reportAfter(sender(2, [100, 500]), sender(1, [200, 500], [400, 0]))).toBe(
    'm1 and m2 keep exchanging messages, 2000 per simulated second. The most frequent message: UDP ping',
  );
});

test('a host that floods another after a single request is named as the sender', async () => {
  expect(await reportAfter(sender(2, [100, 1]), sender(1, [200, 99], [400, 0]))).toMatch(
    /^m2 keeps sending messages to m1, 200 per simulated second/,
  );
});

test('messages count across the end of a second, and not once they are long past', async () => {
  const silent = sender(1);
  expect(await reportAfter(sender(2, [900, 500], [200, 0]), silent)).toMatch(/^m1 keeps sending/);
  expect(await reportAfter(sender(2, [900, 500], [1200, 0]), silent)).toBeNull();
});
