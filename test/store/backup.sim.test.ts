/**
 * Proves: any changed, missing or added byte of a backup file is detected; the file is written
 * atomically and never replaces another; a restored directory opens as a member whose snapshot is
 * the backup; and a crash during a restore leaves either that member or a directory that is marked
 * as an unfinished restore.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { crc32c } from 'seedraft/codec';
import { afterAll, expect, test } from 'vitest';
import { type BackupAbout, encodeRecord, FORMAT_VERSION } from '../../packages/store/src/index.ts';
import { DurableFiles } from '../../packages/store/src/level/files.ts';
import {
  type BackupFile,
  createDirectory,
  encodeBackup,
  openDirectory,
  readBackup,
  restoreDirectory,
  writeBackup,
} from '../../packages/store/src/level/index.ts';
import { configuration } from '../sim/disk/fixtures.ts';
import { TestHost } from '../sim/disk/host.ts';
import { IDENTITY, Scratch } from './real-member.ts';

const scratch = new Scratch();
mkdirSync(scratch.root, { recursive: true });
afterAll(() => scratch.remove());

const about: BackupAbout = {
  clusterId: 'old',
  member: 2,
  version: '0.1.0',
  takenAt: 1_700_000_000_000,
  index: 41,
  term: 7,
  clusterTime: 5000,
  stateDigest: '0123456789abcdef',
  configuration,
  configurationIndex: 3,
};

const chunk = (seed: number, length: number) =>
  Uint8Array.from({ length }, (_, i) => (seed * 31 + i * 7) & 0xff);
const CHUNKS = [chunk(1, 60), chunk(2, 60), chunk(3, 17)];

async function* given(chunks = CHUNKS): AsyncGenerator<Uint8Array> {
  yield* chunks;
}

async function written(chunks = CHUNKS): Promise<string> {
  const file = scratch.fresh();
  const result = await writeBackup(file, encodeBackup(about, given(chunks)), { overwrite: false });
  expect(result).toEqual({ outcome: 'ok', fileBytes: statSync(file).size });
  return file;
}

async function whole(chunks = CHUNKS): Promise<BackupFile> {
  const read = readBackup(await written(chunks));
  if (read.outcome !== 'ok') throw new Error(read.sentence);
  return read;
}

const leftIn = (folder: string, name: string) =>
  readdirSync(folder).filter((one) => one.startsWith(name));

test('a backup reads back as it was written, part by part', async () => {
  const read = await whole();
  expect(read.about).toEqual(about);
  expect(CHUNKS.map((_, at) => read.readChunk(at))).toEqual(CHUNKS);
  expect(read.chunks.size).toBe(137);
  expect((await whole([])).chunks.size).toBe(0);
});

test('any changed byte, truncation or appended data is detected', async () => {
  const file = await written();
  const bytes = readFileSync(file);
  const codes = new Map<string, number>();
  const readAndCount = (changed: Uint8Array): void => {
    writeFileSync(file, changed);
    const read = readBackup(file);
    const code = read.outcome === 'ok' ? 'BELIEVED' : read.code;
    codes.set(code, (codes.get(code) ?? 0) + 1);
  };
  for (let at = 0; at < bytes.length; at += 1) {
    const changed = Uint8Array.from(bytes);
    changed[at]! ^= 1 << (at % 8);
    readAndCount(changed);
  }
  for (let length = 0; length < bytes.length; length += 1) readAndCount(bytes.subarray(0, length));
  readAndCount(Buffer.concat([bytes, Uint8Array.of(0)]));
  readAndCount(Buffer.concat([bytes, bytes]));
  expect([...codes.keys()].sort()).toEqual(['BACKUP_DAMAGED', 'NOT_A_BACKUP']);
  // Damage in the magic number, or a file shorter than it.
  expect(codes.get('NOT_A_BACKUP')).toBe(32);
});

test('missing, repeated or reordered records are detected, and so is a newer format', async () => {
  const file = await written();
  const bytes = readFileSync(file);
  const records: Buffer[] = [];
  for (let at = 16; at < bytes.length;) {
    const end = at + 4 + bytes.readUInt32LE(at);
    records.push(bytes.subarray(at, end));
    at = end;
  }
  const [header, one, two, three, end] = records as [Buffer, Buffer, Buffer, Buffer, Buffer];

  for (const order of [
    [header, one, three, end],
    [header, two, one, three, end],
    [header, one, one, two, three, end],
    [one, two, three, end],
    [header, end],
    [header, header, end],
  ]) {
    writeFileSync(file, Buffer.concat([bytes.subarray(0, 16), ...order]));
    expect(readBackup(file)).toMatchObject({ outcome: 'refused', code: 'BACKUP_DAMAGED' });
  }

  const newer = Buffer.from(encodeRecord('backup/0', ['of another shape']));
  newer[4] = FORMAT_VERSION + 1;
  newer.writeUInt32LE(crc32c(newer, crc32c(Buffer.from('backup/0')), 4));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(newer.length);
  writeFileSync(file, Buffer.concat([bytes.subarray(0, 16), length, newer]));
  expect(readBackup(file)).toMatchObject({ code: 'FORMAT_NEWER' });
});

test('a file is written atomically, and replaces another only on request', async () => {
  const file = await written();
  const before = readFileSync(file);
  const again = () => encodeBackup({ ...about, index: 42 }, given());
  expect(await writeBackup(file, again(), { overwrite: false })).toMatchObject({
    code: 'FILE_EXISTS',
  });
  expect(readFileSync(file)).toEqual(before);
  async function* breaking(): AsyncGenerator<Uint8Array> {
    yield CHUNKS[0]!;
    throw new Error('the member is gone');
  }
  const broken = writeBackup(file, encodeBackup(about, breaking()), { overwrite: true });
  await expect(broken).rejects.toThrow('the member is gone');
  expect(readFileSync(file)).toEqual(before);
  expect(leftIn(scratch.root, path.basename(file))).toEqual([path.basename(file)]);
  expect(await writeBackup(file, again(), { overwrite: true })).toMatchObject({ outcome: 'ok' });
  expect(readBackup(file)).toMatchObject({ about: { index: 42 } });
  const nowhere = path.join(file, 'below', 'a-file');
  expect(await writeBackup(nowhere, again(), { overwrite: false })).toMatchObject({
    code: 'FILE_UNUSABLE',
  });
  expect(readBackup(scratch.fresh())).toMatchObject({ code: 'FILE_UNUSABLE' });
});

const options = (directory: string) =>
  ({ directory, durability: 'default', events: new TestHost(), onFailure: () => {} }) as const;

const identity = { ...IDENTITY, clusterId: 'new' };

test('a restored directory is a member whose whole history is the snapshot', async () => {
  const backup = await whole([chunk(1, 200_000), chunk(2, 200_000), chunk(3, 5)]);
  const directory = path.join(scratch.fresh(), 'deep');
  expect(await restoreDirectory(directory, identity, configuration, backup)).toEqual({
    outcome: 'ok',
  });

  const host = new TestHost();
  const opening = await openDirectory({ ...options(directory), events: host });
  if (opening.outcome !== 'open') throw new Error(JSON.stringify(opening));
  expect(opening.identity).toEqual(identity);
  expect(opening.warning).toBeNull();
  const { core } = opening.recovered;
  expect(core).toMatchObject({
    hardState: { term: 7, votedFor: 0 },
    entries: [],
    applied: 41,
    configuration,
    repairUntil: 0,
    snapshot: { lastIncludedIndex: 41, lastIncludedTerm: 7, configuration, size: 400_005 },
  });

  opening.store.readSnapshot(core.snapshot!.id, 199_990, 20);
  await opening.settled();
  const expected = Buffer.concat([chunk(1, 200_000).slice(-10), chunk(2, 200_000).slice(0, 10)]);
  const read = host.reports.find(({ type }) => type === 'read') as { bytes: Uint8Array };
  expect(Buffer.from(read.bytes)).toEqual(expected);
  await opening.close();

  const again = await restoreDirectory(directory, identity, configuration, backup);
  expect(again).toMatchObject({ code: 'DIRECTORY_NOT_EMPTY' });
});

test('the files that a volume has in its root are ignored', async () => {
  const backup = await whole([chunk(1, 100)]);
  const directory = scratch.fresh();
  for (const name of ['lost+found', '.Trash-1000', '.snapshot']) {
    mkdirSync(path.join(directory, name), { recursive: true });
  }
  expect(await restoreDirectory(directory, identity, configuration, backup)).toEqual({
    outcome: 'ok',
  });
});

test('existing files in the target directory are never touched', async () => {
  const backup = await whole();
  const directory = scratch.fresh();
  mkdirSync(directory);
  writeFileSync(path.join(directory, 'precious'), 'x');
  expect(await restoreDirectory(directory, identity, configuration, backup)).toMatchObject({
    code: 'DIRECTORY_NOT_EMPTY',
  });
  expect(readdirSync(directory)).toEqual(['precious']);
});

test('a crash at any step leaves a full member, or a restore that can be rerun', async () => {
  const backup = await whole();
  const directory = scratch.fresh();
  const points: string[] = [];
  const files = new DurableFiles(() => points.push(scratch.copyOf(directory)));
  await restoreDirectory(directory, identity, configuration, backup, files);
  points.push(scratch.copyOf(directory));
  const outcomes: string[] = [];
  for (const point of points) {
    const isUntouched = !existsSync(point) || readdirSync(point).length === 0;
    const opening = await openDirectory(options(point));
    expect(opening.outcome === 'empty').toBe(isUntouched);
    if (opening.outcome === 'open') await opening.close();
    else {
      expect(await restoreDirectory(point, identity, configuration, backup)).toEqual({
        outcome: 'ok',
      });
    }
    outcomes.push(opening.outcome);
  }
  expect(new Set(outcomes)).toEqual(new Set(['empty', 'refused', 'open']));
  expect(outcomes.lastIndexOf('refused')).toBeLessThan(outcomes.indexOf('open'));
});

test('a file that changes between being checked and being restored is noticed', async () => {
  const backup = await whole([chunk(1, 3000)]);
  truncateSync(backup.file, backup.fileBytes - 1500);
  const directory = scratch.fresh();
  const made = await restoreDirectory(directory, identity, configuration, backup);
  expect(made).toMatchObject({ outcome: 'refused', code: 'DIRECTORY_UNUSABLE' });
  const refusal = { code: 'STORE_MISSING', sentence: expect.stringContaining('has not finished') };
  expect(await openDirectory(options(directory))).toMatchObject(refusal);
  expect(await createDirectory(directory, identity, configuration)).toMatchObject(refusal);
  expect(existsSync(path.join(directory, 'store-000001'))).toBe(false);
});
