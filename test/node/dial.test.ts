/** Proves that clients and members give each address of a name the longest supported round trip. */
import { Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openSocket, Sockets } from '../../packages/client/src/socket.ts';
import { dial } from '../../packages/node/src/net/frame-socket.ts';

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

test('a client whose dials time out alternates between distant and many addresses', () => {
  const connect = vi.spyOn(Socket.prototype, 'connect').mockImplementation(function () {
    return Object.assign(this, { connecting: true });
  });
  onTestFinished(() => connect.mockRestore());
  const sockets = new Sockets(null, 1000, {});
  for (const connection of [1, 2, 3]) {
    sockets.dial(connection, 'localhost:1');
    sockets.hangUp(connection);
  }
  const timeouts = connect.mock.calls.map((call) => call.flat()[0].autoSelectFamilyAttemptTimeout);
  expect(timeouts).toEqual([900, undefined, 900]);
});
