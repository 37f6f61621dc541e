/** Proves that a member can reset a connection, so that the kernel drops its unsent bytes. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { FrameSocket } from '../../packages/node/src/net/frame-socket.ts';

test('after a reset, the peer gets ECONNRESET instead of an orderly end', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const socket = connect(server.address().port, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  const [[peer]] = await Promise.all([once(server, 'connection'), once(socket, 'connect')]);

  new FrameSocket(socket, { onClosed: () => {} }, { clock: { now: () => 0 } }).reset();
  expect(socket.destroyed).toBe(true);
  await expect(peer.toArray()).rejects.toMatchObject({ code: 'ECONNRESET' });
});
