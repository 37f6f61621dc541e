/** The clients of `seedraft chaos` that lock notice a second holder, and only then report one. */
import { connect } from 'seedraft/client';
import { expect, test } from 'vitest';
import { Lockers } from '../../packages/chaos/src/lockers.ts';
import { NodeCluster } from '../tools/members.ts';

test('a lock that vanishes under its holder, and a token out of order, are findings', async () => {
  const cluster = await NodeCluster.start(1);
  await cluster.leader();
  const endpoints = cluster.running().map(({ clientAddress }) => clientAddress);
  const client = await connect({ endpoints });
  const stop = new AbortController();
  const lockers = new Lockers(() => endpoints, stop.signal);
  const running = lockers.run();
  const afterwards = (harm) => async () => {
    await harm();
    return lockers.findings.join('\n');
  };
  try {
    await expect.poll(() => lockers.counts.taken).toBeGreaterThan(1);
    expect(lockers.findings).toEqual([]);
    await expect.poll(afterwards(() => client.kv('locks').delete('chaos'))).toMatch(/two holders/);
    await expect
      .poll(afterwards(() => client.kv('chaos').put('token', 1e9)))
      .toMatch(/after a write from the newer holder/);
  } finally {
    stop.abort();
    await running;
    await client.close();
    await cluster.stop();
  }
});
