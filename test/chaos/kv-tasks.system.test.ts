/** Proves that tasks of `seedraft fuzz members` accept a correct store, and notice a wrong one. */
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { dataTypes, lock } from '../../packages/chaos/src/members/client/kv-tasks.ts';
import { NodeCluster } from '../tools/members.ts';

test('the task of data types fails only if its transaction is applied twice', async () => {
  const cluster = await NodeCluster.start(1);
  onTestFinished(() => cluster.stop());
  const endpoints = [(await cluster.leader()).clientAddress];
  const client = await connect({ endpoints, timeouts: { connect: 60_000, call: 60_000 } });
  onTestFinished(() => client.close());
  await dataTypes().run({ connection: { kv: client.kv('once') } });

  const kv = client.kv('twice');
  const transact = kv.transact.bind(kv);
  kv.transact = (...args) => transact(...args).then(() => transact(...args));
  await expect(dataTypes().run({ connection: { kv } })).rejects.toThrow('returned wrong results');
});

test('the ttl of the lock outlasts three delayed writes', async () => {
  const client = { lock: vi.fn(() => ({ isHeld: true, release: () => {} })) };
  await lock().run({ connection: { client, kv: {} }, writeDelay: 5000 });
  expect(client.lock.mock.calls[0][1].ttl).toBeGreaterThan(15_000);
});
