/**
 * Proves for S3 backups, against a store that checks signatures: a backup is complete or refused
 * with a message, and any size needs bounded memory.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Configuration } from 'seedraft/core';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { openLocation, selectBackup } from '../../packages/seedraft/src/cli/shared/s3-flags.ts';
import { lineageOf, S3Backups } from '../../packages/server/src/s3/backups.ts';
import { S3Bucket } from '../../packages/server/src/s3/bucket.ts';
import { folderOf, nameOf, readLocation, readName } from '../../packages/server/src/s3/location.ts';
import type { BackupAbout } from '../../packages/store/src/index.ts';
import { readBackup } from '../../packages/store/src/level/index.ts';
import { S3Server } from './s3-server.ts';

let server: S3Server;
let backups: S3Backups;
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-s3-'));

beforeAll(() => {
  vi.stubEnv('AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED', 'true');
});
beforeEach(async () => {
  server = new S3Server('backups');
  await server.start();
  for (const [name, value] of Object.entries(server.environment)) vi.stubEnv(name, value);
  backups = new S3Backups(await S3Bucket.open('backups', ''), 'team/');
});
afterEach(async () => {
  backups.bucket.close();
  await server.stop();
});
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true, force: true });
});

/** 32 hexadecimal digits. */
const diskOf = (name: string): string => Buffer.from(name).toString('hex').padEnd(32, '0');

function madeBy(...incarnations: readonly string[]): Configuration {
  const members = incarnations.map((incarnation, at) => ({
    id: at + 1,
    incarnation: diskOf(incarnation),
    name: `n${at + 1}`,
    peerAddress: `h:${at}`,
    clientAddress: '',
    role: 'voter' as const,
    priority: 0,
  }));
  return { members, outgoing: null, autoLeave: false, highestId: members.length };
}

function about(index: number, configuration = madeBy('aa', 'bb', 'cc')): BackupAbout {
  const state = { clusterTime: 5, stateDigest: '0123456789abcdef', configuration };
  const takenAt = Date.UTC(2026, 10, 21) + index;
  const of = { clusterId: 'blue', member: 1, version: '0.1.0', takenAt };
  return { ...of, ...state, index, term: 2, configurationIndex: 1 };
}

async function* state(bytes: number, onEnd = () => {}): AsyncGenerator<Uint8Array> {
  try {
    for (let at = 0; at < bytes; at += 262_144) {
      yield new Uint8Array(Math.min(262_144, bytes - at)).fill(at / 262_144);
    }
  } finally {
    onEnd();
  }
}

async function stored(index: number, configuration?: Configuration): Promise<string> {
  const of = about(index, configuration);
  const lineage = lineageOf(of.configuration);
  const { key } = await backups.write(of, state(1000), { key: null, lineage });
  return key;
}

/** Changes the object's bytes directly in the store. */
function alter(key: string, change: (bytes: Buffer) => Uint8Array): void {
  const object = server.objects.get(`backups/${key}`)!;
  const bytes = Buffer.from(change(Buffer.from(object.bytes)));
  server.objects.set(`backups/${key}`, { ...object, bytes });
}

test.each([
  ['a small state, in one request', 1000, 0],
  ['9 MiB, in parts', 9 << 20, 2],
])(
  '%s is written, read back and listed, and is unchanged when downloaded',
  async (_, bytes, parts) => {
    const of = about(7);
    const written = await backups.write(of, state(bytes), {
      key: null,
      lineage: lineageOf(madeBy('aa')),
    });
    expect(written.key).toBe('team/blue/20261121T000000.007Z-entry-7.backup');
    expect(server.asked.filter(({ query }) => query.has('partNumber'))).toHaveLength(parts);
    expect(await backups.list('blue')).toMatchObject([{ key: written.key, bytes: written.bytes }]);
    const file = path.join(folder, `${bytes}`);
    await backups.download(written.key, file);
    const read = readBackup(file);
    expect(read).toMatchObject({ outcome: 'ok', about: of, fileBytes: written.bytes });
    expect((await backups.check(written.key)).chunks.size).toBe(bytes);
  },
);

test('a changed, truncated, extended or swapped object is refused with a message', async () => {
  const key = await stored(1);
  const { bytes } = server.objects.get(`backups/${key}`)!;
  const judged = async (changed: Uint8Array) => {
    alter(key, () => changed);
    return backups.check(key).then(
      () => 'whole',
      (error: { code: string }) => error.code,
    );
  };
  expect(await judged(bytes)).toBe('whole');
  for (const at of [20, bytes.length >> 1, bytes.length - 1]) {
    const changed = Buffer.from(bytes);
    changed[at]! ^= 4;
    expect(await judged(changed), `byte ${at}`).toBe('BACKUP_DAMAGED');
  }
  for (const length of [16, 400, bytes.length - 1]) {
    expect(await judged(bytes.subarray(0, length))).toBe('BACKUP_DAMAGED');
  }
  expect(await judged(Buffer.concat([bytes, bytes]))).toBe('BACKUP_DAMAGED');
  expect(await judged(Buffer.from('something else, and longer'))).toBe('NOT_A_BACKUP');
  expect(await judged(Buffer.alloc(0))).toBe('NOT_A_BACKUP');
  const file = path.join(folder, 'refused');
  await expect(backups.download(key, file)).rejects.toThrow(/^s3:\/\/backups\/team\/blue\//);
});

test('an upload that the store corrupted is not counted, and is deleted', async () => {
  server.meanwhile = ({ method, path: of }) => {
    if (method === 'GET') alter(of.slice('backups/'.length), (bytes) => bytes.fill(1, 900, 901));
    return undefined;
  };
  const writing = backups.write(about(3), state(1000), { key: null, lineage: [] });
  await expect(writing).rejects.toMatchObject({ code: 'BACKUP_DAMAGED' });
  expect(server.keys('backups')).toEqual([]);
});

test('a refused part leaves no object and no partial upload, and releases the state', async () => {
  server.meanwhile = ({ query }) => (query.get('partNumber') === '1' ? 'AccessDenied' : undefined);
  let isOver = false;
  const large = state(17 << 20, () => {
    isOver = true;
  });
  const writing = backups.write(about(3), large, { key: null, lineage: [] });
  await expect(writing).rejects.toMatchObject({ code: 'S3_DENIED' });
  expect(isOver).toBe(true);
  expect(server.uploads.size).toBe(0);
  expect(server.keys('backups')).toEqual([]);
});

test('an upload stops at once when it is aborted', async () => {
  const aborted = new AbortController();
  // Never answered: a caller that waited for it would hang.
  server.meanwhile = ({ query }) => {
    if (query.get('partNumber') !== '1') return undefined;
    aborted.abort();
    return new Promise(() => {});
  };
  const options = { key: null, lineage: [], signal: aborted.signal };
  const writing = backups.write(about(3), state(17 << 20), options);
  await expect(writing).rejects.toMatchObject({ code: 'ABORTED' });
  expect(server.keys('backups')).toEqual([]);
});

test('selects the named backup or the newest of one cluster, and otherwise fails with a message', async () => {
  const keys = [await stored(9), await stored(10)];
  // Later entries, but of long ago.
  const old = 'team/blue/20200101T000000.000Z-entry-99.backup';
  server.objects.set(`backups/${old}`, server.objects.get(`backups/${keys[0]}`)!);
  const meant = async (text: string, latest: boolean) => {
    const location = await openLocation(text, {});
    return selectBackup(location, { latest }).finally(() => location.backups.bucket.close());
  };
  expect(await meant('s3://backups/', true)).toBe(keys[1]);
  expect(await meant('s3://backups/team/blue', true)).toBe(keys[1]);
  expect(await meant(`s3://backups/${old}`, false)).toBe(old);
  await expect(meant('s3://backups/team/', false)).rejects.toThrow(/give --latest/);
  await expect(meant(`s3://backups/${old}`, true)).rejects.toThrow(/is one backup/);
  await expect(meant('s3://backups/none/', true)).rejects.toThrow(/no backup below/);
  // The same name in another folder is another cluster.
  server.objects.set(
    `backups/other/blue/${nameOf(about(11))}`,
    server.objects.get(`backups/${old}`)!,
  );
  await expect(meant('s3://backups/', true)).rejects.toThrow(
    /several clusters.*other\/blue\/\S+entry-11.*team\/blue\/\S+entry-10/s,
  );
});

test('a missing bucket, wrong credentials and an unreachable store each have their own message', async () => {
  const nowhere = new S3Backups(await S3Bucket.open('nope', ''), '');
  await expect(nowhere.list()).rejects.toMatchObject({ code: 'S3_NO_BUCKET' });
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'wrong-secret');
  const stranger = new S3Backups(await S3Bucket.open('backups', ''), '');
  const denied = await stranger.list().catch((error: Error) => error);
  expect(denied).toMatchObject({ code: 'S3_DENIED' });
  expect(String(denied)).not.toMatch(/secret|AKIA/);
  await server.stop();
  const impatient = new S3Backups(backups.bucket.with({ patience: 0 }), '');
  await expect(impatient.list()).rejects.toMatchObject({ code: 'S3_UNREACHABLE' });
  for (const endpoint of ['nonsense', 'ftp://x', 'http://user:word@127.0.0.1:9000']) {
    const opening = S3Bucket.open('backups', endpoint);
    await expect(opening).rejects.toThrow(/--s3-endpoint/);
    await expect(opening).rejects.not.toThrow(/word/);
  }
});

test('locations and names survive a round trip, and invalid ones are refused', () => {
  expect(readLocation('s3://b-1')).toEqual({ bucket: 'b-1', key: '', isObject: false });
  expect(readLocation('s3://b-1/x/y')).toEqual(readLocation('s3://b-1/x/y/'));
  expect(readLocation('s3://b-1/x/y.backup')).toMatchObject({ key: 'x/y.backup', isObject: true });
  for (const wrong of [
    's3:b',
    's3://',
    's3://b',
    's3://k:s@bucket/',
    's3://bucket:9000/',
    's3://bucket/../x',
  ]) {
    expect(readLocation(wrong), wrong).toBeTypeOf('string');
  }
  for (const clusterId of ['blue', 'a/b c%', '2026']) {
    const name = { clusterId, takenAt: 1_700_000_000_123, index: 12 };
    expect(readName(folderOf('p/', clusterId) + nameOf(name))).toEqual(name);
  }
  expect(readName('blue/notes.backup')).toBe(null);
});
