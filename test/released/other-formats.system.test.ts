/**
 * Proves that what every release has stored beside directories and backups is still read: the
 * archive of a log, the records of a user's protocol, and the records of `encodeWrites`.
 */
import { readFileSync } from 'node:fs';
import * as seedraft from 'seedraft';
import { connect } from 'seedraft/client';
import { decodeWrites } from 'seedraft/store';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startStore, terminal } from '../seedraft/cli/commands/terminal.ts';
import { freeAddress, serve, startMember, statusAt, temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { compareVersions, RECORDED_RELEASES, unpack } from './fixtures.mjs';
import { notebook, toJson } from './machines.mjs';

const releases = RECORDED_RELEASES.filter((release) => compareVersions(release, '0.6.0') >= 0);

async function archiveOf(release) {
  const fixture = unpack(release, 'archive', temporaryFolder());
  const { store } = await startStore();
  for (const [key, { bytes, metadata, modified }] of Object.entries(fixture.objects)) {
    const object = { bytes: Buffer.from(bytes, 'base64'), metadata };
    store.objects.set(key, { ...object, modified: new Date(modified) });
  }
  return { ...fixture, store };
}

/** Restores the archive, compares the keys with `items`, and returns the id of their history. */
async function expectRestored(store, flags, items) {
  const [address, clientAddress] = [await freeAddress(), await freeAddress()];
  const data = temporaryFolder();
  const { history, clusterId } = await terminal({ env: store.environment }).json(
    `restore s3://bucket/ ${flags} --data ${data} --members 1=${address}/${clientAddress} --json`,
  );

  const node = await startMember({ data, address, clientAddress, cluster: clusterId });
  const timeouts = { call: 120_000, connect: 120_000 };
  const client = await connect({ endpoints: [clientAddress], timeouts });
  const found = await Promise.all(items.map(async ([key]) => [key, await client.kv().get(key)]));
  expect(toJson(found), flags).toEqual(items);
  await client.kv().put('later', 1);
  await client.close();
  await node.stop();
  return history;
}

describe.each(releases)('%s', (release) => {
  test('its archive is restored to an index, to a time and to its end', async () => {
    const { history, moments, store } = await archiveOf(release);
    const [first, second, last] = moments;
    expect(await expectRestored(store, `--to ${first.index}`, first.items)).toBe(history);
    expect(await expectRestored(store, `--to ${second.time}`, second.items)).toBe(history);
    expect(await expectRestored(store, '--latest', last.items)).toBe(history);
  });

  // Unpacking has made a copy of the directory. A member learns that from the claim of the original
  // in the store or, from 0.7.0 on, from a record in the directory. It then begins a new history.
  test.each(['its own', 'an empty'])(
    'its member goes on archiving in %s bucket',
    async (bucket) => {
      const { history, moments, store, file } = await archiveOf(release);
      if (bucket === 'an empty') store.objects.clear();
      const http = await freeAddress();
      const flags = `--data data --peer-listen 127.0.0.1:0 --client-listen 127.0.0.1:0
      --http-listen ${http} --backup s3://bucket/ --archive 1000d --archive-every 200ms`;
      const member = serve(flags.split(/\s+/), file(), store.environment);
      onTestFinished(() => member.end('SIGKILL'));
      const status = await until(
        'a restorable archive',
        async () => {
          const now = await statusAt(http);
          const isComplete = now?.archive?.mayWrite && now.archive.pendingEntries === 0;
          const hasApplied = now?.appliedIndex > moments.at(-1).index;
          return (
            isComplete && hasApplied && now.backupSchedule.restorable?.obstacle === null && now
          );
        },
        () => member.output,
      );
      await member.end('SIGKILL');

      if (release === '0.6.0' && bucket === 'an empty') expect(status.history.id).toBe(history);
      else expect(status.history.parent).toBe(history);
      expect(
        await expectRestored(
          store,
          `--latest --history ${status.history.id}`,
          moments.at(-1).items,
        ),
      ).toBe(status.history.id);
    },
  );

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
