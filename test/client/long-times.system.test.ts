/**
 * Proves that very long timeouts such as `1000h` and `Infinity` work. Node turns a delay above 24
 * days into 1 ms, with a warning.
 */
import { connect, openBackup } from 'seedraft/client';
import { afterEach, expect, test } from 'vitest';
import { NodeCluster } from '../tools/members.ts';

let cluster: NodeCluster;
const warnings: Error[] = [];
/** Other warnings may come from what this thread has loaded before. */
const note = (warning: Error): void => {
  if (warning.name === 'TimeoutOverflowWarning') warnings.push(warning);
};
afterEach(() => {
  process.off('warning', note);
  return cluster.stop();
});

test.each([3_600_000_000, Infinity])('calls, backups and locks may take %d ms', async (timeout) => {
  process.on('warning', note);
  cluster = await NodeCluster.start(1);
  const endpoints = [(await cluster.leader()).clientAddress];
  const timeouts = { call: timeout, connect: timeout, dial: timeout, silence: timeout };
  const client = await connect({ endpoints, timeouts });
  await client.kv().put('k', 1);
  const held = await client.lock('l', { ttl: 3_600_000_000 });
  expect(held.isHeld).toBe(true);
  await held.release();
  expect(await client.members.requestId('127.0.0.1:1', { timeout })).toMatchObject({
    reservedId: 2,
  });
  const backup = await openBackup({ endpoints, timeout, silence: timeout });
  let bytes = 0;
  for await (const chunk of backup.chunks) bytes += chunk.length;
  expect(bytes).toBeGreaterThan(0);
  await client.close({ within: timeout });
  expect(warnings).toEqual([]);
});
