/** Proves that clients and members give each address of a name the longest supported round trip. */
import { Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openSocket } from '../../packages/client/src/socket.ts';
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
