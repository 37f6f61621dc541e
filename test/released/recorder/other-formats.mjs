/** Records the archive of a log, the records of a user's protocol, and those of `encodeWrites`. */
import { cpSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../dist/mutants/root.js';
import { S3Server } from '../../dist/server/s3-server.js';
import { MemberProcess, statusAt } from '../../dist/tools/members/process.js';
import { until } from '../../dist/tools/until.js';
import { notebook, toJson } from '../machines.mjs';
import { ADDRESSES, BIN, MEMBERS, withClient, withFolder } from './members.mjs';

const HTTP_ADDRESS = '127.0.0.1:9402';

/**
 * Records the objects of a store, the directory of the member that wrote them, and the keys at three
 * moments after the first backup.
 */
export const recordArchive = (release, file) =>
  withFolder(async (cwd) => {
    const store = new S3Server('bucket');
    await store.start();
    // A release has no AWS SDK. Run through a symlink, it finds the one in the working folder.
    symlinkSync(release.build, path.join(cwd, 'release'));
    symlinkSync(path.join(ROOT, 'node_modules'), path.join(cwd, 'node_modules'));
    const args = `--preserve-symlinks --preserve-symlinks-main release/${BIN}
      serve --bootstrap --cluster shop --id 1 --members ${MEMBERS} --data ${path.join(cwd, 'n1')}
      --peer-listen ${ADDRESSES.address} --client-listen ${ADDRESSES.clientAddress}
      --http-listen ${HTTP_ADDRESS} --backup s3://bucket/ --archive 1h --archive-every 200ms`;
    const program = { file: process.execPath, args: args.split(/\s+/) };
    const member = new MemberProcess({ ...program, cwd, env: store.environment }).start();
    const archived = () =>
      until('the archive', async () => {
        if (!member.isRunning) throw new Error(member.output);
        const status = await statusAt(HTTP_ADDRESS);
        const hasBackup = [...store.objects.keys()].some((key) => key.endsWith('.backup'));
        const isComplete = status?.archive?.mayWrite && status.archive.pendingEntries === 0;
        return hasBackup && isComplete && status.appliedIndex === status.lastIndex && status;
      });

    try {
      const { history } = await archived();
      const moments = [];
      for (const round of [1, 2, 3]) {
        const items = await withClient(release, async (client) => {
          await client.kv().put(`key ${round}`, round);
          await client.kv().put('overwritten', round);
          const keys = ['key 1', 'key 2', 'key 3', 'overwritten'];
          return await Promise.all(keys.map(async (key) => [key, await client.kv().get(key)]));
        });
        const { appliedIndex } = await archived();
        moments.push({ index: appliedIndex, time: new Date(), items: toJson(items) });
        // Otherwise the next write could have the same date as this moment.
        await until('a later date', () => Date.now() > moments.at(-1).time.getTime() + 1000);
      }
      await member.end('SIGKILL');
      cpSync(path.join(cwd, 'n1'), file('data'), { recursive: true });
      const objects = [...store.objects].map(([key, { bytes, metadata, modified }]) => [
        key,
        { bytes: bytes.toString('base64'), metadata, modified },
      ]);
      return { history: history.id, moments, objects: Object.fromEntries(objects) };
    } finally {
      await member.end('SIGKILL');
      await store.stop();
    }
  });

export async function recordProtocol({ seedraft }, file) {
  const members = { n1: ADDRESSES.address };
  async function serveAndCall(bootstrap, ...calls) {
    const options = { name: 'n1', members, data: file('data'), bootstrap, log: () => {} };
    const node = await seedraft.serveProtocol(notebook(seedraft), options);
    const client = await seedraft.connectProtocol({ members });
    let output;
    for (const call of calls) output = await client.call(call);
    client.close();
    await node.stop();
    return output;
  }

  const writes = [
    { b: 1, é: { list: [1.5, null] } },
    { a: Uint8Array.of(0, 255) },
    { b: 'again', gone: 1 },
    { gone: null },
  ];
  await serveAndCall(true, ...writes.map((input) => ({ f: 'write', input })));
  return { records: toJson(await serveAndCall(false, { f: 'records at the start' })) };
}

/** Records a file with entries, a truncation, a snapshot and a repair that has not ended. */
export async function recordWrites(release, file) {
  const { encodeWrites, decodeWrites } = await release.load('packages/store/dist/index.js');
  const { firstConfiguration, newMember } = await release.load('packages/core/dist/index.js');
  const configuration = firstConfiguration([newMember(1, 'voter')]);
  const write = (term, indexes, more) => ({
    hardState: { term, votedFor: 1 },
    snapshot: null,
    truncateFrom: 0,
    entries: indexes.map((index) => {
      const data = Uint8Array.of(term, index);
      return { index, term, kind: 'command', data, checksum: 0, configuration: null };
    }),
    ...more,
  });
  const position = { lastIncludedIndex: 5, lastIncludedTerm: 1, configurationIndex: 0 };
  const snapshot = { id: 's', ...position, configuration, size: 3, checksum: 7 };
  const bytes = Buffer.concat([
    encodeWrites([write(1, [1, 2])]),
    encodeWrites([write(1, [], { snapshot }), write(1, [6, 7, 8])]),
    encodeWrites([write(2, [7], { truncateFrom: 7 })]),
    encodeWrites([write(3, [8], { repairUntil: 20 })]),
  ]);
  writeFileSync(file('writes'), bytes);
  return { decoded: toJson(decodeWrites(bytes)) };
}
