/**
 * Proves that a start which meets a failure waits or ends with the cause, and leaves nothing open.
 */
import dns from 'node:dns';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ReplicaDriver } from '../../packages/node/src/driver/driver.ts';
import { openMember } from '../../packages/node/src/join/open-member.ts';
import { freeAddress, NodeCluster } from '../tools/members.ts';
import { MemoryStorage } from './memory-storage.ts';
import { RawClient } from './raw.ts';

async function stoppedMember() {
  const cluster = await NodeCluster.start(1);
  onTestFinished(() => cluster.stop());
  await cluster.node(1).stop();
  return { cluster, storage: cluster.nodes[0].storage };
}

test('a member whose name does not resolve at first warns, and then listens', async () => {
  const { cluster } = await stoppedMember();
  const failure = Object.assign(new Error('no resolver'), { code: 'EAI_AGAIN' });
  const lookup = vi
    .spyOn(dns, 'lookup')
    .mockImplementationOnce((...args) => process.nextTick(args.at(-1), failure));
  onTestFinished(() => lookup.mockRestore());
  await cluster.boot(1);
  expect((await cluster.event('NameUnresolved')).sentence).toContain(
    'does not resolve (EAI_AGAIN)',
  );
  await cluster.put('k', 'v');
});

test('a store that fails during the start ends it, and the next start works', async () => {
  const { cluster, storage } = await stoppedMember();
  const open = storage.open.bind(storage);
  vi.spyOn(storage, 'open').mockImplementationOnce((...args) =>
    open(...args).finally(() => storage.breakDown('the disk is gone')),
  );
  await expect(cluster.boot(1)).rejects.toThrow('STORE_FAILED: the disk is gone');
  await cluster.boot(1);
});

test('an error in the search for the cluster closes the directory', async () => {
  const { cluster, storage } = await stoppedMember();
  const start = { how: 'join', endpoints: cluster.endpoints };
  const findCluster = () => Promise.reject(new Error('no search'));
  await expect(openMember({ storage, start, findCluster, events: {} })).rejects.toThrow(
    'no search',
  );
  await cluster.boot(1);
});

test('a member that is still joining closes the connections of clients', async () => {
  const { cluster } = await stoppedMember();
  await cluster.boot(1);
  const address = await freeAddress();
  const storage = new MemoryStorage();
  const create = storage.create.bind(storage);
  let greeting;
  storage.create = async (...args) => {
    greeting = await new RawClient(address).hello();
    return create(...args);
  };
  const clientListen = { host: '127.0.0.1', port: Number(address.split(':')[1]) };
  const start = { how: 'join', endpoints: cluster.endpoints, name: 'n2' };
  await cluster.boot(2, { storage, clientListen, start });
  expect(greeting).toBeNull();
});

test('an error while a new member asks for its promotion stops that member', async () => {
  const { cluster } = await stoppedMember();
  await cluster.boot(1);
  const address = vi.spyOn(ReplicaDriver.prototype, 'clientAddressOf');
  onTestFinished(() => address.mockRestore());
  address.mockImplementation(() => {
    const error = new Error('no address');
    if (error.stack.includes('becomeVoter')) throw error;
    return '';
  });
  const joiner = await cluster.boot(2, {
    start: { how: 'join', endpoints: cluster.endpoints, name: 'n2' },
  });
  expect((await cluster.until('its stop', () => joiner.stopped)).sentence).toContain('no address');
});

test('an entry to skip must be named as in the message of the member that stopped', async () => {
  const { cluster } = await stoppedMember();
  await expect(cluster.boot(1, { skipEntries: ['17:9f3a11c2', 'last'] })).rejects.toThrow(
    '"last" is not the id of a log entry',
  );
});
