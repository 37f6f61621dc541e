/**
 * Proves that a member frees the connections of clients that vanished without closing them, as
 * after a power loss.
 */
import path from 'node:path';
import { expect, test } from 'vitest';
import type * as listener from '../../packages/api/src/listener.ts';
import { bundleProgram } from '../../packages/programs/src/index.ts';
import { ROOT } from '../mutants/root.ts';
import { type Load, simulated } from '../programs/simulated.ts';

/** The test ends when its only connection does. In seconds. */
async function member(load: Load): Promise<number> {
  const { listen } = load('.') as typeof listener;
  const { performance } = load('perf_hooks') as typeof import('node:perf_hooks');
  const limits = { maxConnections: 10, maxAllBacklogBytes: 1000 };
  return new Promise((resolve) => {
    const accept: listener.Dialect['accept'] = (socket) => {
      socket.resume().on('close', () => resolve(Math.round(performance.now() / 1000)));
    };
    const dialect = { accept, drain: () => Promise.resolve(), close: () => {} };
    void listen({ host: 'm1', port: 7000 }, dialect, limits);
  });
}

async function client(load: Load): Promise<number> {
  const timers = load('timers/promises') as typeof import('node:timers/promises');
  await timers.setTimeout(1);
  (load('net') as typeof import('node:net')).connect({ host: 'm1', port: 7000 });
  return 0;
}

test('a connection whose client vanished is closed, though nothing is sent on it', async () => {
  const file = path.join(ROOT, 'packages/api/src/listener.ts');
  const contents = `import * as own from ${JSON.stringify(file)}; globalThis.OWN = own;`;
  const stdin = { contents, resolveDir: ROOT };
  const bundle = await bundleProgram(file, { entryPoints: [], stdin });
  const { results } = await simulated([member, client], {
    bundle,
    within: 24 * 3600,
    during: (world) => world.defer(5_000_000, 15, 1, () => world.crash(world.member(2), 'dropped')),
  });
  expect(results[0]).toBeLessThan(15 * 60);
});
