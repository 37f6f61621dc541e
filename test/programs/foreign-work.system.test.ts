/** Proves that I/O of a real server started before a run is not blamed on a simulated program. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { running } from '../../packages/programs/src/kernel/context.ts';
import { watchRealWork } from '../../packages/programs/src/loader/real-work.ts';

test('a real server may accept a connection during a run without failing it', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const dial = `net.connect(${server.address().port}, '127.0.0.1').on('error', () => {})`;
  const other = spawn(process.execPath, ['-e', dial]);
  onTestFinished(() => void other.kill());

  const found = [];
  const unwatch = watchRealWork(
    (message) => found.push(message),
    () => {},
  );
  // Mark a program as running, as it still is between two steps of a real simulation.
  running.scope = { suspend() {}, resume() {} };
  const [socket] = await once(server, 'connection');
  running.scope = null;
  unwatch();
  socket.destroy();
  expect(found).toEqual([]);
});
