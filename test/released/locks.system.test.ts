/**
 * Proves that a lock is mutually exclusive between clients of a released version and of this
 * version.
 */
import { connect } from 'seedraft/client';
import { expect, test } from 'vitest';
import { NodeCluster } from '../tools/members.ts';
import { importReleased, PREVIOUS, releasedBuild } from './build.ts';

test.for(['0.2.0', PREVIOUS])('clients of %s take turns with ours', async (version, { skip }) => {
  const released = await releasedBuild(version);
  if (released === null) skip();
  const old = await importReleased(released, 'packages/client/dist/index.js');
  const cluster = await NodeCluster.start(1);
  await cluster.leader();
  const endpoints = cluster.running().map(({ clientAddress }) => clientAddress);
  const clients = await Promise.all(
    [connect, old.connect, connect, old.connect].map((open) => open({ endpoints })),
  );

  const tokens = [];
  let holders = 0;
  try {
    await Promise.all(
      clients.map(async (client) => {
        for (let turn = 0; turn < 5; turn += 1) {
          const lock = await client.lock('shared', { ttl: 120_000, timeout: 120_000 });
          expect(++holders).toBe(1);
          tokens.push(lock.token);
          await lock.write([['increment', 'turns', 1]]);
          holders -= 1;
          await lock.release();
        }
      }),
    );
    expect(tokens).toEqual(tokens.toSorted((one, other) => one - other));
    expect(await clients[0].kv().get('turns')).toMatchObject({ value: 20 });
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await cluster.stop();
  }
});
