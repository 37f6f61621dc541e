/** Proves that the engines report each failure of LevelDB or of a file, and leave nothing open. */
import { mkdirSync, promises, readdirSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { ClassicLevel } from 'classic-level';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { assertStore } from '../../packages/store/src/format/invariant.ts';
import { ContentFiles } from '../../packages/store/src/level/content-files.ts';
import { removeReplacedInBackground } from '../../packages/store/src/level/generation.ts';
import { DurableFiles, openDirectory } from '../../packages/store/src/level/index.ts';
import { LevelEngine } from '../../packages/store/src/level/level-engine.ts';
import { openRows } from '../../packages/store/src/level/level-rows.ts';
import { RowVerifier } from '../../packages/store/src/level/row-verifier.ts';
import { ByteReader } from '../../packages/store/src/leveldb-reader/byte-reader.ts';
import { TestHost } from '../sim/disk/host.ts';
import { createMember, openMember, Scratch } from './real-member.ts';

const scratch = new Scratch();
afterAll(() => scratch.remove());

const fail = () => Promise.reject(new Error('the disk is gone'));

test.each([
  ['write', [{}], ['writeFailed', 7, 'EIO'], ['a write failed (the disk is gone)']],
  ['read', ['key'], ['readFailed', 7, 'EIO'], []],
  // Null in place of the bytes makes the write to the file throw.
  ['writeWitness', [0, null, true], ['tailMarkerFailed', 7, 'EIO'], ['could not be made durable']],
])('a failed %s of the log is reported', async (method, given, [report, ...expected], messages) => {
  const tailMarkerFile = scratch.fresh();
  writeFileSync(tailMarkerFile, '');
  const failures = [];
  const engine = new LevelEngine({
    database: { write: fail, get: fail, close() {} },
    directory: scratch.root,
    tailMarkerFile,
    freeBytes: () => Infinity,
    onFailure: (message) => failures.push(message),
  });
  const store = { [report]: vi.fn(), flush() {} };
  engine.attach(store);
  engine[method](7, ...given);
  await engine.close();
  expect(store[report].mock.calls).toEqual([expected]);
  expect(failures).toEqual(messages.map((text) => expect.stringContaining(text)));
});

test('rows that cannot be read or written are reported, and can still be removed', async () => {
  const directory = scratch.fresh();
  mkdirSync(directory);
  const rows = await openRows(new DurableFiles(), directory, () => {});
  const call = (method, ...given) => new Promise((done) => rows[method](...given, done));
  const value = Uint8Array.of(1);
  await call('write', { deletes: [], puts: [{ key: 'a', value }] });
  expect((await call('getMany', ['a', 'b'])).map((found) => found?.[0])).toEqual([1, undefined]);

  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(ClassicLevel.prototype, '_getMany').mockImplementation(fail);
  vi.spyOn(ClassicLevel.prototype, '_iterator').mockImplementation(() => {
    throw new Error('the disk is gone');
  });
  for (const method of ['read', 'append'])
    vi.spyOn(ContentFiles.prototype, method).mockImplementation(fail);
  expect(await call('getMany', ['a'])).toEqual([]);
  expect(await call('read', 0, '', 'z', 10)).toBeNull();
  expect(await call('contentsAt', [{ place: 0, length: 1 }])).toEqual([null]);
  expect(await call('append', 0, value)).toBe('EIO');

  await rows.remove();
  expect(readdirSync(directory)).toEqual([]);
});

test('a snapshot that cannot be read fails with the code of the disk, not as damaged', async () => {
  const directory = scratch.fresh();
  await createMember(directory);
  const { store, host, settled, close } = await openMember(directory);
  store.writeSnapshot('s', 0, Uint8Array.of(1));
  await settled();
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(ClassicLevel.prototype, '_get').mockImplementation(fail);
  store.readSnapshot('s', 0, 1);
  await close();
  expect(host.take().at(-1)).toEqual({ type: 'snapshotFailed', id: 's', code: 'EIO' });
});

test('damage that the scrub finds is reported to the member as STATE_DAMAGED', async () => {
  const directory = scratch.fresh();
  await createMember(directory);
  const onFailure = vi.fn();
  let find;
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(RowVerifier.prototype, 'run').mockReturnValue(
    new Promise((resolve) => (find = resolve)),
  );
  const { close } = await openDirectory({
    directory,
    state: 'disk',
    durability: 'default',
    events: new TestHost(),
    onFailure,
  });
  onTestFinished(() => close());
  find('000005.ldb');
  const failure = await new Promise((resolve) =>
    onFailure.mockImplementation((...given) => resolve(given)),
  );
  expect(failure).toEqual([expect.stringContaining('000005.ldb is damaged'), 'STATE_DAMAGED']);
});

test('if one replaced generation cannot be deleted, the others still are', async () => {
  const directory = scratch.fresh();
  for (const number of [1, 2, 3])
    mkdirSync(path.join(directory, `store-00000${number}`), { recursive: true });
  onTestFinished(() => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
  vi.spyOn(promises, 'rm').mockImplementationOnce(fail);
  syncBuiltinESMExports();
  await removeReplacedInBackground(directory);
  expect(readdirSync(directory)).toEqual(['store-000001', 'store-000003']);
});

test.each([
  ['byte', []],
  ['varint', Array(9).fill(0x80)],
  ['fixed64', Array(9).fill(0xff)],
  ['prefixed', [2, 0]],
])('reading a %s value from the bytes %j fails without throwing', (method, bytes) => {
  const reader = new ByteReader(Uint8Array.from(bytes));
  reader[method]();
  expect([reader.failed, reader.position]).toEqual([true, bytes.length]);
});

test('a broken invariant names the store', () => {
  expect(() => assertStore(false, 'groups are in order')).toThrow('store: groups are in order');
});
