/**
 * Proves that clients and members wait at least the longest supported round trip for each address
 * of a host name, and still get past many addresses that do not answer.
 */
import { Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openBackup } from '../../packages/client/src/backup.ts';
import { openSocket, Sockets } from '../../packages/client/src/socket.ts';
import { dial } from '../../packages/node/src/net/frame-socket.ts';
import { Connection, endpointOf } from '../../packages/protocol/src/connection.ts';
import { HttpHandler } from '../../packages/server/src/s3/http.ts';

const ADDRESS = { host: 'localhost', port: 1 };

test.each([
  ['a client', () => openSocket('localhost:1', null)],
  ['a client with TLS', () => openSocket('localhost:1', {})],
  ['a member', () => dial(ADDRESS, null, () => {})],
  ['a member with TLS', () => dial(ADDRESS, { cert: '', key: '', ca: '' }, () => {})],
])('%s', (_, open) => {
  const connect = vi.spyOn(Socket.prototype, 'connect').mockReturnThis();
  onTestFinished(() => connect.mockRestore());
  open().destroy();
  const [options] = connect.mock.calls[0].flat();
  expect(options.autoSelectFamilyAttemptTimeout).toBeGreaterThan(750);
});

function neverConnect() {
  const connect = vi.spyOn(Socket.prototype, 'connect').mockImplementation(function () {
    return Object.assign(this, { connecting: true });
  });
  vi.useFakeTimers();
  onTestFinished(() => {
    vi.useRealTimers();
    connect.mockRestore();
  });
  return connect;
}

test('a client whose dials time out alternates between distant and many addresses', () => {
  const connect = neverConnect();
  const sockets = new Sockets(null, 1000, {});
  for (const connection of [1, 2, 3]) {
    sockets.dial(connection, 'localhost:1');
    sockets.hangUp(connection);
  }
  const timeouts = connect.mock.calls.map((call) => call.flat()[0].autoSelectFamilyAttemptTimeout);
  expect(timeouts).toEqual([900, undefined, 900]);
});

test('a backup alternates in the same way', async () => {
  const connect = neverConnect();
  const failure = openBackup({ endpoints: ['localhost:1'] }).catch(({ code }) => code);
  await vi.advanceTimersByTimeAsync(11_000);
  const timeouts = connect.mock.calls.map((call) => call.flat()[0].autoSelectFamilyAttemptTimeout);
  expect([await failure, timeouts]).toEqual(['TIMEOUT', [900, undefined, 900]]);
});

function dialProtocol(onClosed) {
  const endpoint = endpointOf({ kind: 'open' }, { from: 'n1', cluster: '', incarnation: '' });
  return new Connection(endpoint, { name: 'n2', address: ADDRESS }, { onClosed });
}

function dialStore(onClosed) {
  const request = { protocol: 'http:', hostname: 'localhost', port: 1, path: '/', headers: {} };
  void new HttpHandler().handle(request).catch(onClosed);
}

test.each([
  ["a protocol's member", dialProtocol],
  ['an object store', dialStore],
])('the timeout of a dial to %s begins again with each address', async (_, open) => {
  const connect = neverConnect();
  const onClosed = vi.fn();
  open(onClosed);
  for (let address = 0; address < 10; address += 1) {
    await vi.advanceTimersByTimeAsync(900);
    connect.mock.contexts[0].emit('connectionAttemptTimeout');
  }
  expect(onClosed).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(onClosed).toHaveBeenCalledOnce();
});
