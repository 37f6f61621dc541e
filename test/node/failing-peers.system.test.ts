/**
 * Proves that a member names the cause when the other end of a connection is silent or no member,
 * and that a reset or silent connection to its own ports does it no harm.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { dialMember } from '../../packages/node/src/join/ask-member.ts';
import { ConnectionLimit } from '../../packages/node/src/net/connection-limit.ts';
import { turnAway } from '../../packages/node/src/net/frame-socket.ts';
import { TlsAcceptor } from '../../packages/node/src/net/tls-acceptor.ts';
import { NodeEnvironment } from '../../packages/node/src/node-environment.ts';
import { resolveOptions } from '../../packages/node/src/settings/options.ts';
import { freeAddress, NodeCluster } from '../tools/members.ts';

/** Starts a server that answers the first bytes with `answer`, and returns its address. */
async function answering(answer) {
  const server = createServer((socket) =>
    socket.on('error', () => {}).once('data', () => socket.write(answer)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${server.address().port}`;
}

async function emptyCluster() {
  const cluster = await NodeCluster.start(0);
  onTestFinished(() => cluster.stop());
  return cluster;
}

async function dialling(address, overrides = {}) {
  const cluster = await emptyCluster();
  for (const [at, peerAddress] of [await freeAddress(), address].entries()) {
    cluster.first.push({ id: at + 1, name: `n${at + 1}`, peerAddress, clientAddress: '' });
  }
  await cluster.boot(1, { ...overrides, clientListen: null });
  return cluster;
}

const expectNoAnswer = (cluster) =>
  expect
    .poll(() => JSON.stringify(cluster.node(1).status().problems))
    .toMatch(/member 2 cannot be reached.*no answer/);

test('a peer that accepts and stays silent is reported', async () => {
  await expectNoAnswer(await dialling(await answering(''), { limits: { handshake: 20 } }));
});

test('a connection attempt that gets no answer is reported and repeated', async () => {
  const connect = vi.spyOn(Socket.prototype, 'connect').mockReturnThis();
  onTestFinished(() => connect.mockRestore());
  await expectNoAnswer(await dialling(await answering('')));
  await expect.poll(() => connect.mock.calls.length).toBeGreaterThan(1);
});

test('a peer that answers with other bytes than frames is logged', async () => {
  const address = await answering('these bytes are not a frame of the protocol');
  const cluster = await dialling(address);
  expect(await cluster.event('BadFrame')).toMatchObject({
    from: 'peer',
    address,
    code: 'BAD_MAGIC',
  });
});

test.each([
  ['HTTP/1.1 400 Bad Request\r\n\r\n', 60_000, 'WRONG_PORT'],
  ['these bytes are not a frame of the protocol', 60_000, 'BAD_REPLY'],
  ['', 1, 'TIMEOUT'],
])('a joiner that gets %j within %i ms reports %s', async (answer, within, code) => {
  const options = (await emptyCluster()).options(1, { start: { how: 'existing' } });
  const environment = new NodeEnvironment(options, resolveOptions(options));
  onTestFinished(() => environment.close());
  const socketContext = environment.socketContext({});
  const asked = {
    address: await answering(answer),
    token: '',
    clusterId: '',
    tls: null,
    socketContext,
    within,
  };
  expect(await dialMember(asked).ask({ type: 'Status' })).toMatchObject({ ok: false, code });
});

test("each of a joiner's requests on one connection has a timeout", async () => {
  const cluster = await NodeCluster.start(1);
  onTestFinished(() => cluster.stop());
  const options = cluster.options(1, { start: { how: 'existing' } });
  const environment = new NodeEnvironment(options, resolveOptions(options));
  onTestFinished(() => environment.close());
  const timers = new Set<() => void>();
  const after = (_, action) => {
    timers.add(action);
    return () => timers.delete(action);
  };
  const connection = dialMember({
    address: cluster.node(1).clientAddress,
    token: '',
    clusterId: '',
    tls: null,
    socketContext: { ...environment.socketContext({}), clock: { now: () => 0, after } },
    within: 1,
  });
  onTestFinished(() => connection.close());
  expect(await connection.ask({ type: 'Status' })).toMatchObject({ ok: true });
  const second = connection.ask({ type: 'Status' });
  for (const action of [...timers]) action();
  expect(await second).toMatchObject({ ok: false, code: 'TIMEOUT' });
});

const RESET = new Error('ECONNRESET');

test('a connection beyond the limit is closed and counted, and its reset is ignored', () => {
  const limit = new ConnectionLimit({ limit: 1, open: 0 });
  const [first, second] = [new Socket(), new Socket()];
  expect([limit.admit(first), limit.admit(second), second.destroyed]).toEqual([true, false, true]);
  expect(() => second.emit('error', RESET)).not.toThrow();
});

test.each(['error', 'timeout'])('a refused connection is closed at its %s', (event) => {
  const socket = Object.assign(new Socket(), { end() {} });
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  turnAway(socket, new Uint8Array(1));
  expect(socket.destroyed).toBe(false);
  if (event === 'error') socket.emit(event, RESET);
  else vi.advanceTimersByTime(1000);
  vi.useRealTimers();
  expect(socket.destroyed).toBe(true);
});

test('a TLS port treats a silent connection as plain, and closes one that is reset', () => {
  const pem = (name) => readFileSync(new URL(`./certificates/${name}`, import.meta.url));
  const material = { cert: pem('member.pem'), key: pem('member.key'), ca: pem('ca.pem') };
  const onPlain = vi.fn();
  const acceptor = new TlsAcceptor({ material, onPlain });
  const [silent, reset] = [new Socket(), new Socket()];
  for (const socket of [silent, reset]) acceptor.accept(socket);
  silent.emit('timeout');
  reset.emit('error', RESET);
  expect(reset.destroyed).toBe(true);
  acceptor.close();
  expect(onPlain).toHaveBeenCalledExactlyOnceWith(silent);
  expect(silent.destroyed).toBe(false);
});
