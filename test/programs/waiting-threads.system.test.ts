/**
 * Proves: a worker in `Atomics.wait` does not hold up its main thread, pools and pino's transports
 * run, and a wait that cannot be simulated is never blamed on the program.
 */
import path from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { inSimulator } from './project.ts';

/** `shared` is known to both threads, `own` to one. The main thread listens for 5 s. */
const withWorker = (worker: string, main = '') =>
  inSimulator({
    'main.mjs': `import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
      import net from 'node:net'; import { setTimeout as sleep } from 'node:timers/promises';
      const cells = () => new Int32Array(new SharedArrayBuffer(4));
      const [own, shared] = [cells(), workerData ?? cells()];
      const log = (what) => console.log(what, Math.round(performance.now() / 100) * 100);
      if (isMainThread) {
        const server = net.createServer().listen(80);
        setTimeout(() => server.close(), 5000);
        const worker = new Worker(new URL(import.meta.url), { workerData: shared });
        worker.on('message', log).on('exit', () => log('exit')).on('error', () => log('error'));
        ${main}
      } else { ${worker} }`,
  });

test.each(['own', 'shared'])('only the worker sleeps on its %s cell', async (cell) => {
  const { lines, world } = await withWorker(
    `setTimeout(() => log('timer'), 100);
    parentPort.postMessage(Atomics.wait(${cell}, 0, 0, 1000));
    Atomics.wait(${cell}, 0, 0, 1000);
    log('awake');
    setTimeout(() => { Atomics.wait(${cell}, 0, 0, 500); process.exit(); }, 500);`,
    "await sleep(500); log('main'); await sleep(1000); log('main');",
  );
  expect(lines).toEqual([
    'main 500',
    'timed-out 1000',
    'main 1500',
    'awake 2000',
    'timer 2000',
    'exit 3000',
  ]);
  expect(world.limits.size).toBe(0);
});

test('a worker that is terminated in its sleep does nothing more', async () => {
  const { lines } = await withWorker(
    "Atomics.wait(own, 0, 0, 1000); parentPort.postMessage('late');",
    'await sleep(500); worker.terminate();',
  );
  expect(lines).toEqual(['exit 500']);
});

test.each(['Infinity', '1000'])('a wait of %s ms gets a prompt answer', async (ms) => {
  const { lines, world } = await withWorker(
    `parentPort.postMessage('ask'); log(Atomics.wait(shared, 0, 0, ${ms}));`,
    "worker.on('message', () => Atomics.notify(shared, 0));",
  );
  expect(lines).toEqual(['ask 0', 'ok 0', 'exit 0']);
  expect(world.limits.size).toBe(0);
});

test.each([
  ['try { Atomics.wait(shared, 0, 0); } catch {}', /blocks in Atomics\.wait at main\.mjs/],
  ['for (;;) Atomics.wait(shared, 0, 0, 50);', /loops over Atomics\.wait at main\.mjs/],
])('%s ends the run as inconclusive', async (worker, message) => {
  await expect(withWorker(worker)).rejects.toMatchObject({
    name: 'LimitReached',
    message: expect.stringMatching(message),
  });
});

test.each([
  ['Atomics.wait(shared, 0, 0, 1000);', 'wakes a thread'],
  ['Atomics.wait(shared, 0, 0);', 'holds up its other threads'],
  ['Atomics.wait(own, 0, 0, 100); Atomics.store(shared, 0, 1);', 'writes shared memory'],
  [
    "const { mkdirSync } = await import('fs'); Atomics.wait(own, 0, 0, 100); mkdirSync('a');",
    'does I/O',
  ],
])('%s makes a later violation inconclusive', async (worker, action) => {
  const { world } = await withWorker(worker, 'setTimeout(() => Atomics.notify(shared, 0), 500);');
  expect([...world.limits]).toEqual([[expect.stringContaining(action), false]]);
});

const node_modules = { link: path.join(ROOT, 'node_modules') };

test('piscina runs tasks, with idle workers between them', async () => {
  const { lines, world } = await inSimulator({
    'main.mjs': `import Piscina from 'piscina'; import { setTimeout } from 'node:timers/promises';
      const pool = new Piscina({ filename: '/project/task.mjs' });
      for (const n of [1, 2]) console.log(await setTimeout(100, await pool.run(n)));
      await pool.destroy();`,
    'task.mjs': 'export default (n) => 2 * n;',
    node_modules,
  });
  expect(lines).toEqual(['2', '4']);
  expect(world.limits.size).toBe(0);
});

test("pino's transport flushes and ends without a stall", async () => {
  const { lines } = await inSimulator({
    'main.mjs': `import pino from 'pino'; import { once } from 'node:events'; import fs from 'node:fs';
      const transport = pino.transport({ target: 'pino/file', options: { destination: '/tmp/log' } });
      const log = pino({ base: null, timestamp: false }, transport);
      await once(transport, 'ready');
      const began = Date.now();
      transport.ref();
      log.fatal('last');
      transport.end();
      console.log(Date.now() - began);
      await once(transport, 'close');
      console.log(fs.readFileSync('/tmp/log', 'utf8'));`,
    node_modules,
  });
  expect(lines).toEqual(['0', '{"level":60,"msg":"last"}']);
});
