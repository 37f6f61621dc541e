/**
 * Proves that what every release has stored beside directories and backups is still read: the
 * archive of a log, the records of a user's protocol, and the records of `encodeWrites`.
 */
import { readFileSync } from 'node:fs';
import * as seedraft from 'seedraft';
import { connect } from 'seedraft/client';
import { decodeWrites } from 'seedraft/store';
import { describe, expect, test } from 'vitest';
import { startStore, terminal } from '../seedraft/cli/commands/terminal.ts';
import { freeAddress, startMember, temporaryFolder } from '../tools/members.ts';
import { compareVersions, RECORDED_RELEASES, unpack } from './fixtures.mjs';
import { notebook, toJson } from './machines.mjs';

const releases = RECORDED_RELEASES.filter((release) => compareVersions(release, '0.6.0') >= 0);

describe.each(releases)('%s', (release) => {
  test('its archive is restored to an index, to a time and to its end', async () => {
    const { history, moments, objects } = unpack(release, 'archive', temporaryFolder());
    const { store } = await startStore();
    for (const [key, { bytes, metadata, modified }] of Object.entries(objects)) {
      const object = { bytes: Buffer.from(bytes, 'base64'), metadata };
      store.objects.set(key, { ...object, modified: new Date(modified) });
    }
    const { json } = terminal({ env: store.environment });

    const [first, second, last] = moments;
    for (const [flags, { items }] of [
      [`--to ${first.index}`, first],
      [`--to ${second.time}`, second],
      ['--latest', last],
    ]) {
      const [address, clientAddress] = [await freeAddress(), await freeAddress()];
      const data = temporaryFolder();
      const restored = await json(
        `restore s3://bucket/ ${flags} --data ${data} --members 1=${address}/${clientAddress} --json`,
      );
      expect(restored.history).toBe(history);

      const node = await startMember({ data, address, clientAddress, cluster: restored.clusterId });
      const timeouts = { call: 120_000, connect: 120_000 };
      const client = await connect({ endpoints: [clientAddress], timeouts });
      const found = await Promise.all(
        items.map(async ([key]) => [key, await client.kv().get(key)]),
      );
      expect(toJson(found), flags).toEqual(items);
      await client.kv().put('later', 1);
      await client.close();
      await node.stop();
    }
  });

  test('the records of its protocol open in their order, and take more', async () => {
    const { file, records } = unpack(release, 'protocol', temporaryFolder());
    const members = { n1: await freeAddress() };
    for (const expected of [records, [...records, ['later', 1]]]) {
      const options = { name: 'n1', members, data: file('data'), log: () => {} };
      const node = await seedraft.serveProtocol(notebook(seedraft), options);
      const client = await seedraft.connectProtocol({ members, timeout: 120_000 });
      try {
        expect(toJson(await client.call({ f: 'records at the start' }))).toEqual(expected);
        await client.call({ f: 'write', input: { later: 1 } });
      } finally {
        client.close();
        await node.stop();
      }
    }
  });

  test('its records of encodeWrites decode as they did', () => {
    const { file, decoded } = unpack(release, 'encoded-writes', temporaryFolder());
    expect(toJson(decodeWrites(readFileSync(file('writes'))))).toEqual(decoded);
  });
});
