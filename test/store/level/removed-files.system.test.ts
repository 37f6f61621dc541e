/** Proves that nothing is acknowledged once another program has taken a file that is needed. */
import { renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { DurableFiles, openRecords } from '../../../packages/store/src/level/index.ts';
import { openRows } from '../../../packages/store/src/level/level-rows.ts';
import { spyOnFs } from '../../tools/like-windows.ts';
import { temporaryFolder } from '../../tools/members.ts';
import { loneMember, newestFile, put } from './lone-member.ts';

const LOG = /\.log$/;
const BYTE = Uint8Array.of(1);

function rotate(file) {
  renameSync(file, `${file}.1`);
  writeFileSync(file, '');
}

test.each([
  ['deleted', rmSync],
  ['rotated', rotate],
])('a member whose log is %s stops at its next write, and loses nothing', async (_, remove) => {
  const member = await loneMember('memory');
  const node = await member.start();
  await put(node, 'before');
  remove(member.file('store-000001', LOG));
  await expect(put(node, 'after')).rejects.toThrow();
  await node.stop();
  expect(await member.countKeys()).toBeOneOf([11, 12]);
});

test.each([/\.ldb$/, /^MANIFEST/, /^CURRENT/, /^IDENTITY/, /^WITNESS/])(
  'the next write fails after %s of the log was deleted',
  async (pattern) => {
    const member = await loneMember('memory');
    const node = await member.start();
    await put(node, 'before');
    rmSync(member.file('store-000001', pattern));
    await expect(put(node, 'after')).rejects.toThrow();
  },
);

test.each([
  ['rows-000001', /\.ldb$/],
  ['rows-000001/contents', /./],
])('writes to the log end after a file of %s was deleted', async (folder, pattern) => {
  const member = await loneMember('disk');
  const node = await member.start();
  await put(node, 'before');
  rmSync(member.file(folder, pattern));
  // The rows are checked at least twice a second, and saved far less often.
  const putForSeconds = async () => {
    for (const end = Date.now() + 1000; Date.now() < end;) await put(node, 'after');
    await put(node, 'after');
  };
  await expect(putForSeconds()).rejects.toThrow();
});

test.each(['store-000001', 'rows-000001'])(
  'a stop saves what the deleted log of %s held',
  async (folder) => {
    const member = await loneMember('disk');
    const node = await member.start();
    await put(node, 'saved');
    await node.snapshot();
    rmSync(member.file(folder, LOG));
    await node.stop();
    expect(await member.countKeys()).toBe(11);
  },
);

async function smallRows(rowsDatabase = { writeBufferSize: 64 << 10, maxFileSize: 1 << 20 }) {
  const directory = temporaryFolder();
  const rows = await openRows(new DurableFiles(), directory, () => {}, { rowsDatabase });
  const write = (key, value = BYTE) =>
    new Promise((done) => rows.write({ deletes: [], puts: [{ key, value }] }, done));
  return { rows, write, folder: path.join(directory, 'rows-000001') };
}

test("LevelDB's own deletions are no failure, and a later log is watched too", async () => {
  const { rows, write, folder } = await smallRows();
  const first = newestFile(folder, LOG);
  // Long keys make the MANIFEST grow over several blocks.
  for (let n = 0; n < 200; n += 1)
    expect(await write(`m${n % 7}`.padEnd(500), new Uint8Array(40_000))).toBeNull();
  // After this the write buffer has room, so that the next write goes to the same log.
  await write('m');
  expect(newestFile(folder, LOG)).not.toBe(first);
  rmSync(newestFile(folder, LOG));
  expect(await write('m')).toBe('EIO');
  await rows.close();
});

test('a file that is deleted long before the next write is missed too', async () => {
  const { rows, write, folder } = await smallRows();
  const backdate = (seconds) => utimesSync(folder, seconds, seconds);
  backdate(1);
  expect(await write('m')).toBeNull();
  rmSync(path.join(folder, 'CURRENT'));
  backdate(2);
  expect(await write('m')).toBe('EIO');
  await rows.close();
});

test("the rows' write buffer is larger than LevelDB's default of 4 MiB", async () => {
  const { rows, write, folder } = await smallRows({});
  const first = newestFile(folder, LOG);
  for (let n = 0; n < 8; n += 1) await write(`m${n}`, new Uint8Array(1 << 20));
  expect(newestFile(folder, LOG)).toBe(first);
  await rows.close();
});

test('a listing that fails is no failure, and is tried again', async () => {
  const { rows, write, folder } = await smallRows();
  const listing = spyOnFs('readdirSync').mockImplementation(() => {
    throw Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  });
  rmSync(path.join(folder, 'CURRENT'));
  expect(await write('m')).toBeNull();
  expect(listing).toHaveBeenCalled();
  listing.mockReset();
  expect(await write('m')).toBe('EIO');
  await rows.close();
});

test("a protocol's write fails after its log was deleted, and earlier ones are kept", async () => {
  const directory = temporaryFolder();
  const { store } = await openRecords(directory, true);
  await store.write([['before', BYTE]]);
  const log = newestFile(path.join(directory, 'records'), LOG);
  rmSync(log);
  await expect(store.write([['after', BYTE]])).rejects.toThrow(`removed or replaced ${log};`);
  await store.close();
  const again = await openRecords(directory, false);
  expect(again.records?.has('before')).toBe(true);
  await again.store.close();
});
