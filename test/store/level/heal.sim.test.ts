/**
 * Proves: a start heals split and misordered keys in any arrangement of tables, also if it is
 * killed, copies no damage, survives a full disk, and looks for such keys only when it must.
 */
import fs, { appendFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import * as fc from 'fast-check';
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest';
import { ByteWriter, writeBatch } from '../../../packages/store/src/index.ts';
import { openDatabase } from '../../../packages/store/src/level/database.ts';
import { examineRows } from '../../../packages/store/src/level/examine-rows.ts';
import { DurableFiles, RealDirectory } from '../../../packages/store/src/level/files.ts';
import { describeHealing, healRows } from '../../../packages/store/src/level/heal.ts';
import { openDirectory } from '../../../packages/store/src/level/index.ts';
import { openRows } from '../../../packages/store/src/level/level-rows.ts';
import { withUnhealedKeys } from '../../../packages/store/src/level/unhealed-keys.ts';
import { recordsOf } from '../../../packages/store/src/leveldb-reader/scan.ts';
import { openRow, sealRow } from '../../../packages/store/src/rows/sealed-row.ts';
import { frameRecord } from '../../../sim/src/disk/level-format.ts';
import { entries, INCARNATION, metadata, write as persist } from '../../sim/disk/fixtures.ts';
import { TestHost } from '../../sim/disk/host.ts';
import { until } from '../../tools/until.ts';
import { createMember, Scratch } from '../real-member.ts';
import { arrangeTables } from './tables.ts';

const scratch = new Scratch();
afterAll(() => scratch.remove());
afterEach(() => vi.restoreAllMocks());

const rowsIn = (directory) => path.join(directory, 'rows-000001');
const seal = (key, text) => sealRow(key, Buffer.from(text));
const textIn = (key, stored) => stored && Buffer.from(openRow(key, stored)!.value).toString();
const row = (key, sequence, text) => ({ key, sequence, value: text && seal(key, text) });

/** The tables are not verified before the start, as in a large state. */
const open = (directory, files = new DurableFiles()) =>
  openRows(files, directory, () => {}, { verification: { bytesBefore: 0, pause: 1e6 } });
const write = (rows, batch) => new Promise((done) => rows.write(batch, done));
const scan = async (rows, view = 0) => {
  const page = await new Promise((done) => rows.read(view, 'm', 'n', 1000, done));
  return Object.fromEntries(page.rows.map(({ key, value }) => [key, textIn(key, value)]));
};

async function withFreeBytes(bytes, action) {
  const statfs = vi.spyOn(fs, 'statfsSync').mockReturnValue({ bsize: 1, bavail: bytes });
  syncBuiltinESMExports();
  try {
    return await action();
  } finally {
    statfs.mockRestore();
    syncBuiltinESMExports();
  }
}

/** What LevelDB itself finds, before and after it has compacted single keys and then all. */
async function expectInLevelDb(directory, expected) {
  const database = await openDatabase(rowsIn(directory), 'existing');
  const keys = Object.keys(expected);
  try {
    for (const [first, last] of [...keys.map((key) => [key, key]), ['a', 'z'], ['z', 'z']]) {
      const found = keys.map((key) => [key, textIn(key, database.getNow(key))]);
      expect(Object.fromEntries(found)).toEqual(expected);
      await database.compact(first, last);
    }
  } finally {
    await database.close();
  }
}

/** `mb` is misordered, `md` too with a deletion, and `mf` is split. */
function damaged() {
  const directory = scratch.fresh();
  const log = arrangeTables(rowsIn(directory), [
    [1, [row('mb', 1, 'old'), row('md', 2, 'old')]],
    [2, [row('ma', 3, 'sound'), row('mb', 4, 'new'), row('md', 5, null)]],
    [1, [row('me', 6, 'sound'), row('mf', 8, 'new')]],
    [1, [row('mf', 7, 'old')]],
  ]);
  return { directory, log };
}
const NEWEST = { ma: 'sound', mb: 'new', md: null, me: 'sound', mf: 'new' };
const { md: _, ...LIVE } = NEWEST;

const logRecord = (batch, sequence) =>
  frameRecord(writeBatch(new ByteWriter(), batch, sequence).take(), 0);

test('without healing, LevelDB gets the arranged keys wrong', async () => {
  await expect(expectInLevelDb(damaged().directory, NEWEST)).rejects.toThrow('to deeply equal');
});

test('after a start, LevelDB finds the newest version in any arrangement of tables', async () => {
  const version = fc.record({
    key: fc.constantFrom('ma', 'ma\0', 'mb', 'm\xff'),
    isDeleted: fc.boolean(),
    // 0 and 1 are tables of level 0, and the others are levels 1 to 3.
    run: fc.nat(4),
    endsTable: fc.boolean(),
  });
  let healed = 0;
  const versions = fc.array(version, { minLength: 4, maxLength: 14 });
  const property = fc.property(versions, async (all) => {
    const rows = all.map((one, at) => ({
      ...one,
      ...row(one.key, at + 1, one.isDeleted ? null : `version ${at}`),
    }));
    const expected = Object.fromEntries(rows.map(({ key, value }) => [key, textIn(key, value)]));
    rows.sort((a, b) => (a.key === b.key ? b.sequence - a.sequence : a.key < b.key ? -1 : 1));
    const tables = [0, 1, 2, 3, 4].flatMap((run) => {
      const parts = [[]];
      for (const one of rows.filter((other) => other.run === run)) {
        parts.at(-1)!.push(one);
        if (run > 1 && one.endsTable) parts.push([]);
      }
      return parts.filter((part) => part.length > 0).map((part) => [Math.max(0, run - 1), part]);
    });

    const directory = scratch.fresh();
    arrangeTables(rowsIn(directory), tables.toReversed());
    const opened = await open(directory);
    if (opened.warning !== null) healed += 1;
    await opened.close();
    await expectInLevelDb(directory, expected);
    rmSync(directory, { recursive: true });
  });
  await fc.assert(property, { numRuns: 60 });
  expect(healed).toBeGreaterThan(20);
});

test('a later write in the log stays, and a torn one is no damage', async () => {
  const { directory, log } = damaged();
  const later = (key, sequence) =>
    logRecord({ deletes: [], puts: [{ key, value: seal(key, 'later') }] }, sequence);
  writeFileSync(log, later('mb', 9));
  appendFileSync(log, later('mf', 10).subarray(0, -3));
  expect((await healRows(new DurableFiles(), rowsIn(directory)))!.healed).toBe(2);

  // The first start was killed here.
  await (await open(directory)).close();
  await expectInLevelDb(directory, { ...NEWEST, mb: 'later' });
});

test('a stale head and a stale extent of the value log are healed before they are read', async () => {
  const directory = scratch.fresh();
  await createMember(directory);
  const start = (events) =>
    openDirectory({
      directory,
      durability: 'default',
      state: 'disk',
      events,
      onFailure: expect.fail,
    });
  const content = new Uint8Array(500).fill(7);
  const saves = [];
  for (const index of [1, 2]) {
    const member = await start(Object.assign(new TestHost(), { rowsWritten: () => {} }));
    member.store.persist(persist(1, 1, entries(index, index, 1)));
    const snapshot = { ...metadata(index, 1, new Uint8Array(0)), id: `${index}-rows` };
    const saved = { snapshot, clusterTime: 0, level: 1, digest: { hi: 0, lo: 0 }, dropped: [] };
    const puts = [{ key: `m${index}`, value: Uint8Array.of(1), content }];
    member.rows.write(1, { deletes: [], puts, saved });
    await until('the save', () => member.rows.get(`m${index}`));
    await member.close();
    const records = recordsOf(new RealDirectory(rowsIn(directory)), () => true);
    saves.push(records.map(({ key, value }, at) => ({ key, value, sequence: 10 * index + at })));
  }
  for (const name of readdirSync(rowsIn(directory))) {
    if (name !== 'contents') rmSync(path.join(rowsIn(directory), name));
  }
  arrangeTables(rowsIn(directory), [
    [1, saves[0]],
    [2, saves[1]],
  ]);

  expect(examineRows(directory, INCARNATION).lastIncludedIndex).toBe(2);
  const member = await start(new TestHost());
  expect(member.warning).toMatch(/^repaired 3 keys /);
  expect(member.recovered.core.applied).toBe(2);
  expect(member.rows.content('m2')).toEqual(content);
  await member.close();
});

test('a start may be killed before any of its changes', async () => {
  const { directory } = damaged();
  const copies = new Map();
  const files = new DurableFiles((step) => copies.set(scratch.copyOf(directory), step));
  const rows = await open(directory, files);
  expect(rows.warning).toMatch(/^repaired 3 keys /);
  await rows.close();

  expect([...copies.values()].join('\n')).toMatch(/^rename .*dbtmp$.*HEALED/ms);
  for (const copy of copies.keys()) {
    await (await open(copy)).close();
    await expectInLevelDb(copy, NEWEST);
  }
});

test('only a start after an opening by someone else reads the tables', async () => {
  const { directory } = damaged();
  const read = vi.spyOn(RealDirectory.prototype, 'read');
  const readsTables = async () => {
    read.mockClear();
    await (await open(directory)).close();
    return read.mock.calls.some(([name]) => name.endsWith('.ldb'));
  };
  expect([await readsTables(), await readsTables(), await readsTables()]).toEqual([
    true,
    false,
    false,
  ]);
  await (await openDatabase(rowsIn(directory), 'existing')).close();
  expect([await readsTables(), await readsTables()]).toEqual([true, false]);
  expect(readdirSync(rowsIn(directory)).filter((name) => /^HEALED/.test(name))).toHaveLength(1);
});

describe('damage is not copied, and the rows are not used', () => {
  async function expectUnused(directory) {
    const before = readdirSync(rowsIn(directory));
    const rows = await open(directory);
    expect(await scan(rows)).toEqual({});
    await rows.close();
    expect(readdirSync(rowsIn(directory))).toEqual(before);
  }

  test('a block in which an old version has become the newest', async () => {
    const { directory } = damaged();
    const table = path.join(rowsIn(directory), '000010.ldb');
    const bytes = readFileSync(table);
    bytes[bytes.indexOf('mb') + 3] ^= 0x40;
    writeFileSync(table, bytes);
    await expectUnused(directory);
  });

  test.each([
    ['a row', [{ ...row('mb', 2, 'new'), value: seal('mx', 'new') }]],
    ['a key out of order', [row('mz', 3, 'new'), row('mb', 2, 'new')]],
  ])('%s, under valid checksums of LevelDB', async (_name, lower) => {
    const directory = scratch.fresh();
    arrangeTables(rowsIn(directory), [
      [1, [row('mb', 1, 'old')]],
      [2, lower],
    ]);
    await expectUnused(directory);
  });
});

describe('on a full disk', () => {
  const refusing = new DurableFiles((step) => {
    if (/^write .*dbtmp/.test(step)) throw Object.assign(new Error('full'), { code: 'ENOSPC' });
  });

  test.each([
    ['by its free space', 0, undefined],
    ['by a failed write', 2 ** 40, refusing],
  ])(
    'noticed %s, the keys are right, and the first batch heals them',
    async (_name, free, files) => {
      const { directory } = damaged();
      const rows = await withFreeBytes(free, () => open(directory, files));
      expect(rows.warning).toMatch(/^found 3 keys .* served from memory/);
      const keys = Object.keys(NEWEST);
      const many = await new Promise((done) => rows.getMany(keys, done));
      expect(keys.map((key, at) => textIn(key, many[at]))).toEqual(Object.values(NEWEST));
      expect(keys.map((key) => textIn(key, rows.get(key)))).toEqual(Object.values(NEWEST));

      const view = rows.freeze();
      expect(await write(rows, { deletes: ['mf'], puts: [] })).toBeNull();
      expect(rows.get('mf')).toBeNull();
      await write(rows, { deletes: [], puts: [{ key: 'ma', value: seal('ma', 'later') }] });
      expect(await scan(rows, view)).toEqual(LIVE);
      await rows.close();
      await expectInLevelDb(directory, { ...NEWEST, ma: 'later', mf: null });
    },
  );

  test('a deleted row stays out of scans after LevelDB has dropped its deletion', async () => {
    const { directory } = damaged();
    const { unsaved } = await withFreeBytes(0, () =>
      healRows(new DurableFiles(), rowsIn(directory)),
    );
    const database = await openDatabase(rowsIn(directory), 'existing');
    await database.write({ deletes: [], puts: [{ key: 'md', value: seal('md', 'old') }] });
    const served = withUnhealedKeys(database, unsaved);
    for (const view of [undefined, served.freeze()]) {
      expect((await served.read('mc', 'n', 1, view)).rows.map(({ key }) => key)).toEqual(['me']);
    }
    await database.close();
  });

  test('the next start heals them, if no batch has', async () => {
    const { directory } = damaged();
    await (await withFreeBytes(0, () => open(directory))).close();
    const rows = await open(directory);
    expect(rows.warning).toMatch(/^repaired 3 keys /);
    await rows.close();
    await expectInLevelDb(directory, NEWEST);
  });
});

function veryManyDamaged() {
  const keys = Array.from({ length: 400 }, (_, n) => `m${1000 + n}`);
  const large = 'new'.padEnd(100_000);
  const directory = scratch.fresh();
  const log = arrangeTables(rowsIn(directory), [
    [1, keys.map((key, at) => row(key, 1 + at, 'old'))],
    [2, keys.map((key, at) => row(key, 1000 + at, large))],
  ]);
  return { keys, large, directory, log };
}

test('later writes in the log stay in every part of very many keys', async () => {
  const { keys, directory, log } = veryManyDamaged();
  const written = [keys[0], keys.at(-1)];
  const puts = written.map((key) => ({ key, value: seal(key, 'later') }));
  writeFileSync(log, logRecord({ deletes: [], puts }, 2000));
  const rows = await open(directory);
  expect(rows.warning).toContain('repaired 398 keys');
  expect(written.map((key) => textIn(key, rows.get(key)))).toEqual(['later', 'later']);
  await rows.close();
});

test('very many keys are healed in parts, of which a killed start repeats none', async () => {
  const { keys, large, directory } = veryManyDamaged();
  const full = await withFreeBytes(0, () => healRows(new DurableFiles(), rowsIn(directory)));
  expect(full.unsaved.size).toBeLessThan(keys.length / 2);
  expect(describeHealing(full)).toMatch(/may be stale\. Free some space, and restart/);

  let renames = 0;
  const dying = new DurableFiles((step) => {
    if (step.startsWith('rename') && ++renames === 2) throw new Error('killed');
  });
  await expect(open(directory, dying)).rejects.toThrow('killed');
  const rows = await open(directory);
  expect(rows.warning).toContain(`repaired ${keys.length - full.unsaved.size} keys`);
  expect(keys.filter((key) => textIn(key, rows.get(key)) !== large)).toEqual([]);
  await rows.close();
});
