/** Proves, in virtual time, that the APIs serve slow clients but cut off those that barely send. */
import { Duplex } from 'node:stream';
import { defineMachine, table } from 'seedraft';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { waitForDrain } from '../../packages/api/src/backpressure.ts';
import { defaultApiLimits } from '../../packages/api/src/index.ts';
import { RedisConnection } from '../../packages/api/src/resp/connection.ts';
import { UringSocket } from '../../packages/api/src/uring/socket.ts';
import { MachineServer } from './machine-server.ts';

const definition = defineMachine({
  state: () => ({ rows: table() }),
  commands: { add: { input: z.unknown(), run: ({ rows }) => rows.size } },
});

function useVirtualTime() {
  vi.useFakeTimers({
    toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance'],
  });
  onTestFinished(() => void vi.useRealTimers());
}

/** A socket whose writes never end. */
const stuckSocket = (fields = {}) =>
  Object.assign(new Duplex({ read() {}, write() {} }), { setTimeout() {} }, fields);

test.each([
  [16_000, 200],
  [1000, 408],
])('a request whose body arrives at %i bytes a second gets the status %i', async (rate, status) => {
  const server = new MachineServer(definition, 1 << 20);
  const connection = server.connect('POST /commands/add', '', {
    'content-length': 40 * 16_000 + 1,
  });
  for (let second = 0; second < 40; second += 1) {
    connection.push(' '.repeat(rate));
    await server.run(1000);
  }
  connection.push('1');
  await server.run();
  expect(connection.status).toBe(status);
});

test('a client that asks for heartbeats gets them while it waits, and its large retry is not run again', async () => {
  const server = new MachineServer(definition, 1 << 20);
  server.replies.push(new Promise((resolve) => setTimeout(resolve, 20_000, { type: 'Unknown' })));
  const send = (accept) =>
    server.send('POST /commands/add', `"${'x'.repeat(20_000)}"`, {
      accept,
      'idempotency-key': 'k',
    });
  const [patient, plain] = [await send('*/*; heartbeat=1'), await send('*/*')];
  await server.run(10_000);
  expect([patient.status, patient.text, plain.status]).toEqual([202, '\n\n\n', NaN]);

  await server.run(10_000);
  expect(plain.status).toBe(504);
  expect(patient.json).toMatchObject({ status: 504, ...plain.json });
  expect(server.gateway.asked).toHaveLength(1);
});

test('a slow reader gets time to read what the kernel has buffered, and no longer', async () => {
  useVirtualTime();
  const _handle = { bytesWritten: 4_000_000, writeQueueSize: 3_200_000 };
  const socket = stuckSocket({ _handle });
  socket.write(Buffer.alloc(4_000_000));
  void waitForDrain(socket, defaultApiLimits);
  await vi.advanceTimersByTimeAsync(50_000);
  _handle.writeQueueSize -= 1000;
  await vi.advanceTimersByTimeAsync(5000);
  expect(socket.destroyed).toBe(false);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(socket.destroyed).toBe(true);
});

test.each([
  [16_000, false],
  [10, true],
])('a Redis or WebSocket request at %i bytes a second is cut off: %s', async (rate, isCut) => {
  useVirtualTime();
  const context = { limits: defaultApiLimits, access: () => 'admin' };
  const tcp = stuckSocket({ bytesRead: 0, bytesWritten: 0 });
  new RedisConnection(tcp, 1, { context, sessions: new Set() }, () => {});
  tcp.push('*1\r\n$1040000\r\n');
  const socket = { on() {}, ping() {}, terminate: vi.fn() };
  const webSocket = new UringSocket(socket, tcp, { context });
  for (let second = 0; second < 64; second += 1) {
    if (second % 30 === 0) webSocket.probe();
    tcp.bytesRead += rate;
    tcp.push('x'.repeat(rate));
    await vi.advanceTimersByTimeAsync(1000);
  }
  expect([tcp.writableEnded, socket.terminate.mock.calls.length > 0]).toEqual([isCut, isCut]);
});
