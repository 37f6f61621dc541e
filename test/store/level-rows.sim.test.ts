/**
 * Tests damage to the files of a state whose rows are on disk. Proves that after one changed byte,
 * a starting member finds either the complete state at one index or no state. LevelDB's table files
 * are verified while the member runs: damage stops the member, and its next start does not use the
 * state.
 */
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import * as fc from 'fast-check';
import { crc32c } from 'seedraft/codec';
import { afterAll, describe, expect, it } from 'vitest';
import { checksumOfKey } from '../../packages/store/src/format/keys.ts';
import { encodeRecord } from '../../packages/store/src/format/record.ts';
import { MemberRows, recoverRows } from '../../packages/store/src/index.ts';
import { ContentFiles } from '../../packages/store/src/level/content-files.ts';
import { openDatabase } from '../../packages/store/src/level/database.ts';
import { DurableFiles } from '../../packages/store/src/level/index.ts';
import { repairInterruptions } from '../../packages/store/src/level/interrupted.ts';
import { type LevelRows, openRows } from '../../packages/store/src/level/level-rows.ts';
import { verifyTable } from '../../packages/store/src/leveldb-reader/table-reader.ts';
import { coalesceReads } from '../../packages/store/src/rows/coalesce-reads.ts';
import type { Page } from '../../packages/store/src/rows/rows.ts';
import { sealRow } from '../../packages/store/src/rows/sealed-row.ts';
import { drawFrom } from '../soak/draw.ts';

const place = mkdtempSync(path.join(tmpdir(), 'seedraft-level-rows-'));
afterAll(() => rmSync(place, { recursive: true }));

const VERIFICATION = { bytesBefore: 0, pause: 1, confirmation: 1, interval: 5 };
const value = new Uint8Array(1000).fill(7);

type State = ReadonlyMap<string, string>;

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

/**
 * Writes `count` batches of changes, and adds the state after each to `states`. The row `head`
 * holds the state's position in `states`.
 */
async function change(
  rows: LevelRows,
  count: number,
  states: State[],
  draw: (below: number) => number,
) {
  for (let n = 0; n < count; n += 1) {
    const changes = new Map<string, string | null>();
    for (let k = 0; k < 12; k += 1) {
      changes.set(
        `m${draw(60)}`,
        draw(5) === 0 ? null : `${states.length} ${'x'.repeat(draw(80))}`,
      );
    }
    changes.set('head', `${states.length}`);
    const state = new Map(states.at(-1));
    const puts = [...changes].flatMap(([key, text]) =>
      text === null ? [] : [{ key, value: Buffer.from(text) }],
    );
    for (const { key, value } of puts) state.set(key, textOf(value));
    const deletes = [...changes.keys()].filter((key) => changes.get(key) === null);
    for (const key of deletes) state.delete(key);
    states.push(state);
    expect(await new Promise((done) => rows.write({ deletes, puts }, done))).toBeNull();
  }
}

it('one changed byte leaves the complete state at one index, or no state', async () => {
  const seed = fc.readConfigureGlobal().seed!;
  const draw = drawFrom(seed);
  const states: State[] = [new Map()];
  const open = (directory: string) => {
    repairInterruptions(new DurableFiles(), directory);
    return openRows(new DurableFiles(), directory, () => {});
  };

  const closed = mkdtempSync(path.join(place, 'closed-'));
  const killed = path.join(place, 'killed');
  for (const isLast of [false, false, true]) {
    const rows = await open(closed);
    await change(rows, 12, states, draw);
    if (isLast) cpSync(closed, killed, { recursive: true });
    await rows.close();
  }

  const found = new Set<string>();
  for (const source of [closed, killed]) {
    const name = readdirSync(source).find((one) => one.startsWith('rows'))!;
    const files = readdirSync(path.join(source, name)).filter((one) =>
      /^CURRENT|^MANIFEST|log$|ldb$/.test(one),
    );
    for (let trial = 0; trial < 40; trial += 1) {
      const copy = mkdtempSync(path.join(place, 'copy-'));
      cpSync(source, copy, { recursive: true });
      const file = path.join(copy, name, files[trial % files.length]!);
      const bytes = readFileSync(file);
      const at = draw(bytes.length);
      if (bytes.length > 0) bytes[at]! ^= 1 << draw(8);
      writeFileSync(file, bytes);
      const rows = await open(copy);
      const head = rows.get('head');
      const page = await new Promise<Page | null>((done) => rows.read(0, '', '~', 1000, done));
      await rows.close();
      found.add(head === null ? 'none' : 'whole');
      if (head === null) continue;
      const state = new Map(page!.rows.map(({ key, value: one }) => [key, textOf(one)]));
      expect({ seed, file, at, state }).toEqual({ seed, file, at, state: states[+textOf(head)] });
    }
  }
  expect(found).toContain('none');
});

describe('damage while the member runs', () => {
  const head = { key: 'head', value: encodeRecord('head', []) };
  const write = (rows: LevelRows, puts) =>
    new Promise((resolve) => rows.write({ deletes: [], puts }, resolve));

  /**
   * Writes rows to a new directory, and closes the store once they are in one LevelDB table file.
   */
  async function withTable() {
    const directory = mkdtempSync(path.join(place, 'data-'));
    const warnings: string[] = [];
    const open = (policy = {}) =>
      openRows(new DurableFiles(), directory, (message) => warnings.push(message), {
        verification: { ...VERIFICATION, ...policy },
      });
    const first = await open();
    await write(first, [head, ...['ma', 'mz'].map((key) => ({ key, value: sealRow(key, value) }))]);
    await first.close();
    // LevelDB moves the rows of its log to a table when it opens.
    await (await open()).close();
    const location = path.join(directory, 'rows-000001');
    const table = path.join(location, readdirSync(location).find((name) => name.endsWith('.ldb'))!);
    const flip = (offsetIn = (bytes: Buffer) => bytes.indexOf('ma') + 1) => {
      const bytes = readFileSync(table);
      bytes[offsetIn(bytes)]! ^= 2;
      writeFileSync(table, bytes, { flag: 'r+' });
    };
    expect(warnings).toEqual([]);
    return { open, warnings, location, table, flip };
  }

  it.each([
    ['right after the start', 0],
    ['later', 1 << 20],
  ])('is found %s, and no later batch makes the rows usable', async (_, bytesBefore) => {
    const { open, warnings, flip } = await withTable();
    const rows = await open({ bytesBefore, confirmation: 1e9 });
    expect(rows.get('head')).not.toBeNull();
    flip();
    await expect
      .poll(() => warnings)
      .toEqual([expect.stringMatching(/is damaged\. At its next start/)]);
    await write(rows, [head]);
    expect(rows.get('head')).toBeNull();
    await rows.close();
  });

  it('is found in a part of a table that holds no rows', async () => {
    const { open, warnings, table, flip } = await withTable();
    flip((bytes) => bytes.indexOf('filter.'));
    const rows = await open({ confirmation: 1e9 });
    await expect.poll(() => warnings).toEqual([expect.stringContaining(`${table} is damaged`)]);
    await rows.close();
  });

  it('is found after LevelDB has merged a damaged key into a table with valid checksums', async () => {
    const { open, warnings, location, table, flip } = await withTable();
    flip();
    const database = await openDatabase(location, 'existing');
    await database.compact('a', 'z');
    expect(database.getNow('ma')).toBeNull();
    await database.close();
    expect(existsSync(table)).toBe(false);
    const rows = await open({ bytesBefore: 1 << 20 });
    await expect
      .poll(() => warnings)
      .toEqual([expect.stringContaining(`a row in ${location} is damaged`)]);
    await rows.close();
  });

  it('a table that LevelDB refuses, in a state too large to be verified first, does not prevent the start', async () => {
    const { open, flip } = await withTable();
    flip((bytes) => bytes.length - 1);
    const rows = await open();
    expect(recoverRows(await rows.found(), '')).toBeNull();
    await rows.empty();
    expect(rows.get('ma')).toBeNull();
    await rows.close();
  });
});

it('a large table is verified in steps, between which its member answers', async () => {
  const directory = mkdtempSync(path.join(place, 'large-'));
  const open = () => openRows(new DurableFiles(), directory, () => {});
  const first = await open();
  const puts = Array.from({ length: 1500 }, (_, at) => ({ key: `m${at}`, value }));
  await new Promise((resolve) => first.write({ deletes: [], puts }, resolve));
  await first.close();
  await (await open()).close();
  const rows = path.join(directory, 'rows-000001');
  const table = readFileSync(
    path.join(rows, readdirSync(rows).find((one) => one.endsWith('.ldb'))!),
  );
  const stepsOf = (bytes: Uint8Array) => {
    const steps = verifyTable(bytes);
    for (let count = 1; ; count += 1) {
      const { done, value: isWhole } = steps.next();
      if (done) return { count, isWhole };
    }
  };
  expect(table.length).toBeGreaterThan(1_500_000);
  expect(stepsOf(table)).toEqual({ count: 6, isWhole: true });
  expect(stepsOf(table.with(700_000, table[700_000]! ^ 1)).isWhole).toBe(false);
});

it('the checksum of a name is that of its UTF-8 bytes, for any characters and length', async () => {
  const letter = fc.integer({ min: 0, max: 0x110 }).map((unit) => String.fromCharCode(unit));
  await fc.assert(
    fc.property(fc.string({ unit: letter, maxLength: 80 }), (name) => {
      expect(checksumOfKey(name)).toBe(crc32c(Buffer.from(name)));
    }),
  );
});

describe('contents in separate files', () => {
  /**
   * Writes two large row values to a new directory, and closes the store. Returns the directory and
   * the file that holds the values.
   */
  async function written() {
    const directory = mkdtempSync(path.join(place, 'contents-'));
    const rows = await openRows(new DurableFiles(), directory, () => {});
    const written = new Promise((rowsWritten) => {
      const member = new MemberRows(rows, { rowsWritten } as never, '');
      const puts = ['ma', 'mb'].map((key) => ({ key, value: Uint8Array.of(1), content: value }));
      member.write(1, { deletes: [], puts, saved: null });
    });
    await written;
    await rows.close();
    return { directory, file: path.join(directory, 'rows-000001/contents', '0'.repeat(14)) };
  }

  const flip = (bytes: Buffer) => bytes.with(1500, bytes[1500]! ^ 1);
  const shorten = (bytes: Buffer) => bytes.subarray(0, 1500);

  it.each([
    ['a changed byte', flip, 1 << 20],
    ['a missing end', shorten, 1 << 20],
    ['a missing end, in a state too large to be verified', shorten, 0],
  ])('%s: the next start does not use the rows', async (_, damage, bytesBefore) => {
    const { directory, file } = await written();
    writeFileSync(file, damage(readFileSync(file)));
    const open = () =>
      openRows(new DurableFiles(), directory, () => {}, {
        verification: { ...VERIFICATION, bytesBefore },
      });
    const rows = await open();
    expect(rows.get('ma')).toBeNull();
    await rows.close();
  });

  it('a changed byte in a large state is noticed while the member runs', async () => {
    const { directory, file } = await written();
    writeFileSync(file, flip(readFileSync(file)));
    const warnings: string[] = [];
    const warn = (message: string) => warnings.push(message);
    const rows = await openRows(new DurableFiles(), directory, warn, {
      verification: VERIFICATION,
    });
    await expect.poll(() => warnings).toEqual([expect.stringContaining(`${file} is damaged`)]);
    await rows.close();
  });

  it('survive a restart, which removes the leftovers of a crash', async () => {
    const { directory, file } = await written();
    writeFileSync(file, Buffer.concat([readFileSync(file), Buffer.alloc(99)]));
    const rows = await openRows(new DurableFiles(), directory, () => {});
    expect(new MemberRows(rows, {} as never, '').content('mb')).toEqual(value);
    expect(readFileSync(file)).toHaveLength(2016);
    await rows.close();
  });
});

it('contents are read in any order, and adjacent ones in one read unless they are in two files', async () => {
  const contents = Uint8Array.from({ length: 300_000 }, (_, i) => i ^ (i >> 8));
  const files = new ContentFiles(new DurableFiles(), path.join(place, 'contents'));
  await files.append(0, contents);
  const one = fc.record({ place: fc.nat(299_000), length: fc.integer({ min: 1, max: 1000 }) });
  await fc.assert(
    fc.property(fc.array(one, { maxLength: 20 }), async (places) => {
      const expected = places.map(({ place, length }) => contents.slice(place, place + length));
      expect(await files.read(places)).toEqual(expected);
    }),
  );
  await files.close();

  const places = Array.from({ length: 512 }, (_, i) => ({ place: 400 * i, length: 400 }));
  expect(coalesceReads(places, () => true)).toEqual([{ place: 0, length: 204_800 }]);
  const isInOneFile = (a: number, b: number) => a < 4000 === b < 4000;
  expect(coalesceReads(places, isInOneFile)).toHaveLength(2);
  expect(coalesceReads([...places, { place: 1e6, length: 9 }], () => true)).toHaveLength(2);
});
