/**
 * Proves: a campaign may have any number of seeds, since nothing of a run is left in memory when it
 * is over.
 */
import { expect, test } from 'vitest';
import { isForgotten } from './forgotten.ts';
import { type Load, simulated } from './simulated.ts';

async function server(load: Load): Promise<void> {
  const { createServer } = load('http') as typeof import('node:http');
  await new Promise<void>((resolve) => {
    createServer(() => resolve()).listen(80);
  });
}

async function client(load: Load): Promise<void> {
  const { get } = load('http') as typeof import('node:http');
  const { setTimeout: wait } = load('timers/promises') as typeof import('node:timers/promises');
  await wait(10);
  // Its answer never comes, so the connection is open at the end.
  get({ host: 'm1' }).on('error', () => {});
}

test('a run that ends during a request is garbage-collected', async () => {
  const run = async () => new WeakRef((await simulated([server, client])).world);
  const first = await run();
  expect(await isForgotten(first)).toBe(true);
});
