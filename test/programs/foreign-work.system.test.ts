/** Proves that real I/O of the code around a run is not blamed on a simulated program. */
import { createHook } from 'node:async_hooks';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { receiveMessageOnPort, Worker } from 'node:worker_threads';
import { expect, onTestFinished, test } from 'vitest';
import { running } from '../../packages/programs/src/kernel/context.ts';
import { watchRealWork } from '../../packages/programs/src/loader/real-work.ts';
import { simulated } from './simulated.ts';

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

test('a real client may connect again and again during a run without failing it', async () => {
  const server = createServer((socket) => socket.end()).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  let [isDialing, connections] = [true, 0];
  const dialing = (async () => {
    for (; isDialing; connections += 1)
      await once(connect(server.address().port, '127.0.0.1').resume(), 'close');
  })();
  const sleeper = async (load) => {
    for (let turn = 0; turn < 200; turn += 1) await load('timers/promises').setTimeout(1);
    return 'awake';
  };

  const { results } = await simulated([sleeper]).finally(() => {
    isDialing = false;
  });
  expect([results, connections > 1]).toEqual([['awake'], true]);
  await dialing;
});

test('a port that a real thread sends during a run is not blamed on the program', async () => {
  const code = `const { port1 } = new MessageChannel();
    require('node:worker_threads').parentPort.postMessage(port1, [port1]);`;
  const [port, found] = await duringRun(once(new Worker(code, { eval: true }), 'message'));
  port.close();
  expect(found).toEqual([]);
});

test('nor is a port that Node reads in a callback, as it does after a thread has ended', async () => {
  const [carrier, sent] = [new MessageChannel(), new MessageChannel()];
  onTestFinished(() => carrier.port1.close());
  carrier.port1.postMessage(sent.port1, [sent.port1]);
  sent.port2.close();
  setImmediate(receiveMessageOnPort, carrier.port2);
  const [, found] = await duringRun(new Promise((resolve) => setImmediate(resolve, [])));
  expect(receiveMessageOnPort(carrier.port2)).toBeUndefined();
  expect(found).toEqual([]);
});

/** Returns the value of the event, and the real work that was reported while waiting for it. */
async function duringRun(event) {
  const found = [];
  // Hooks run in the order of enabling, so only the watcher sees a running program. The test
  // runner's own timers would fail in this made-up scope.
  const setScope = (scope) =>
    createHook({ init: () => Object.assign(running, { scope }) }).enable();
  const before = setScope({ suspend() {}, resume() {} });
  const watch = watchRealWork(
    (message) => found.push(message),
    () => {},
  );
  const after = setScope(null);
  const [value] = await event;
  before.disable();
  watch.stop();
  after.disable();
  return [value, found];
}
