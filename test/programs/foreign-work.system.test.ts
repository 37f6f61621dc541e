/** Proves that I/O of a real server started before a run is not blamed on a simulated program. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { Worker } from 'node:worker_threads';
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

  const [socket, found] = await duringRun(once(server, 'connection'));
  socket.destroy();
  expect(found).toEqual([]);
});

test('a port that a real thread sends during a run is not blamed on the program', async () => {
  const code = `const { port1 } = new MessageChannel();
    require('node:worker_threads').parentPort.postMessage(port1, [port1]);`;
  const [port, found] = await duringRun(once(new Worker(code, { eval: true }), 'message'));
  port.close();
  expect(found).toEqual([]);
});

/** Returns the value of the event, and the real work that was reported while waiting for it. */
async function duringRun(event) {
  const found = [];
  const unwatch = watchRealWork(
    (message) => found.push(message),
    () => {},
  );
  // Mark a program as running, as it still is between two steps of a real simulation.
  running.scope = { suspend() {}, resume() {} };
  const [value] = await event;
  running.scope = null;
  unwatch();
  return [value, found];
}
