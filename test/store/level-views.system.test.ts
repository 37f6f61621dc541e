/**
 * Proves: no snapshot of LevelDB outlives a write that it does not see, the pinned classic-level
 * and abstract-level allow that, and a page of a view depends only on its arguments.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { type FileHandle, open as openFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { openDatabase } from '../../packages/store/src/level/database.ts';
import { SnapshotGuard } from '../../packages/store/src/level/snapshot-guard.ts';
import { recordsInTables } from './level/tables.ts';

const binding = createRequire(import.meta.url)('classic-level/binding');
const LAST = '\u{10ffff}';

async function open() {
  const place = mkdtempSync(path.join(tmpdir(), 'seedraft-level-views-'));
  const database = await openDatabase(place, 'fresh');
  onTestFinished(async () => {
    vi.restoreAllMocks();
    await database.close();
    rmSync(place, { recursive: true });
  });
  const put = (keys, value) =>
    database.write({ deletes: [], puts: keys.map((key) => ({ key, value: Buffer.from(value) })) });
  return { place, database, put };
}

const numbered = (prefix, count) =>
  Array.from({ length: count }, (_, n) => prefix + String(n).padStart(5, '0'));

describe('the pinned binding', () => {
  test('is asked to sync each batch', async () => {
    const { put } = await open();
    const written = vi.spyOn(binding, 'batch_write');
    await put(['a'], 'value');
    expect(written.mock.calls).toEqual([
      [expect.anything(), expect.objectContaining({ sync: true })],
    ]);
  });

  test.each([
    ['darwin', ['LevelDB', 'Node']],
    ['linux', ['LevelDB']],
  ])('on %s, a write is synced by %j', async (platform, expected) => {
    vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
    const { place, put } = await open();
    await using handle = await openFile(place);
    const syncs = [];
    const { batch_write: write } = binding;
    const note = (name) => () => syncs.push(name);
    const fileHandle: FileHandle = Object.getPrototypeOf(handle);
    vi.spyOn(binding, 'batch_write').mockImplementation((...args) =>
      write(...args).then(note('LevelDB')),
    );
    vi.spyOn(fileHandle, 'sync').mockImplementation(
      async () => void (await nextTurn().then(note('Node'))),
    );
    await put(['a'], 'value');
    expect(syncs).toEqual(expected);
  });

  test('a compaction keeps no old version for a view, which still reads it', async () => {
    const { place, database, put } = await open();
    await put(['a', 'b'], 'old');
    await database.compact('a', 'z');
    const view = database.freeze();
    await database.write({ deletes: ['b'], puts: [{ key: 'a', value: Buffer.from('new') }] });
    await database.compact('a', 'z');

    expect(recordsInTables(place).map(({ key, value }) => `${key}=${Buffer.from(value)}`)).toEqual([
      'a=new',
    ]);
    const { rows } = await database.read('a', 'z', 10, view);
    expect(rows.map(({ key, value }) => `${key}=${value}`)).toEqual(['a=old', 'b=old']);
    await view.close();
    await expect(database.read('a', 'z', 10, view)).rejects.toThrow('closed');
  });

  test('each iterator is given a snapshot, which is released within the same call', async () => {
    const { database, put } = await open();
    await put(['a', 'b'], 'value');
    const created = vi.spyOn(binding, 'iterator_init');
    const released = vi.spyOn(binding, 'snapshot_close');
    const view = database.freeze();
    const page = database.read('a', 'z', 10);
    expect(released).toHaveBeenCalledTimes(2);

    await Promise.all([page, database.read('b', 'z', 10, view)]);
    expect(created).toHaveBeenCalledTimes(3);
    for (const [index, call] of created.mock.calls.entries()) {
      expect(call[3]).toBe(released.mock.calls[index][0]);
    }
  });

  test.each([
    ['db_get', (database) => database.get('a')],
    ['db_get_many', (database) => database.getMany(['a'])],
  ])('the second write and a compaction wait for a slow %s', async (name, get) => {
    const { database, put } = await open();
    let end;
    vi.spyOn(binding, name).mockReturnValue(new Promise((resolve) => (end = resolve)));
    const getting = get(database);
    await put(['a'], 'first');
    const calls = ['batch_write', 'db_compact_range'].map((one) => vi.spyOn(binding, one));
    const waiting = [database.compact('a', 'z'), put(['a'], 'second')];
    await nextTurn();
    for (const call of calls) expect(call).not.toHaveBeenCalled();

    end([]);
    await Promise.all([getting, ...waiting]);
    for (const call of calls) expect(call).toHaveBeenCalledOnce();
  });
});

test('in any order of calls, nothing can flush a write that a running get does not see', async () => {
  const calls = fc.array(fc.constantFrom('get', 'write', 'compact'), { size: 'medium' });
  const property = fc.property(fc.scheduler(), calls, async (scheduler, kinds) => {
    const guard = new SnapshotGuard();
    /** For each running get, the number of writes that had ended when it began. */
    const gets = new Set();
    const count = { begun: 0, ended: 0, compactions: 0 };
    const isHarmless = (flushed) => [...gets].every(({ seen }) => seen >= flushed);
    const faults = [];
    const step = async (ending) => {
      if (count.compactions > 0 && !isHarmless(count.begun)) faults.push('compaction');
      await scheduler.schedule(Promise.resolve());
      ending();
    };
    const run = {
      get: () => {
        const get = { seen: count.ended };
        gets.add(get);
        return step(() => gets.delete(get));
      },
      write: () => {
        if (!isHarmless(count.begun)) faults.push('write');
        count.begun += 1;
        return step(() => (count.ended += 1));
      },
      compact: () => {
        count.compactions += 1;
        return step(() => (count.compactions -= 1));
      },
    };
    const all = kinds.map((kind) =>
      scheduler.schedule(Promise.resolve()).then(() => guard[kind](run[kind])),
    );
    await scheduler.waitFor(Promise.all(all));
    expect(faults).toEqual([]);
  });
  await fc.assert(property, { numRuns: 200 });
});

describe('a view', () => {
  test('gives the pages that the database gave when it was frozen', async () => {
    const { database, put } = await open();
    const keys = [...numbered('k', 60), 'k\uffff', 'k😀'];
    const bound = fc.oneof(
      fc.constantFrom(...keys),
      fc.constantFrom(...keys).map((key) => `${key}\0`),
      fc.constantFrom('', LAST),
    );
    const reads = fc.array(fc.tuple(bound, bound, fc.integer({ min: 1, max: 70 })), {
      minLength: 20,
    });
    const some = fc.subarray(keys);
    const summary = ({ rows, isLast }) => [rows.map((row) => row.key + row.value.length), isLast];
    const readAll = (all, view) =>
      Promise.all(all.map(async (read) => summary(await database.read(...read, view))));

    const property = fc.property(some, some, some, reads, async (small, large, later, all) => {
      await database.write({ deletes: keys, puts: [] });
      await put(small, 'small');
      await put(large.slice(0, 12), Buffer.alloc(70_000));
      const expected = await readAll(all);
      const view = database.freeze();
      await database.write({ deletes: keys, puts: [] });
      await put(later, 'later');
      expect(await readAll(all, view)).toEqual(expected);
      await view.close();
    });
    await fc.assert(property, { numRuns: 40 });
  });

  test('reads each row about once for each of its readers, and seeks only to its rows', async () => {
    const { database, put } = await open();
    const [deleted, kept] = [numbered('ma', 1000), numbered('mb', 2000)];
    await put(['head', ...deleted, ...kept], 'value');
    await database.write({ deletes: deleted, puts: [] });
    const view = database.freeze();
    const seeks = vi.spyOn(binding, 'iterator_seek');
    const reads = vi.spyOn(binding, 'iterator_nextv');

    const readers = [100, 70, 30].map(async (limit) => {
      const found = [];
      for (let from = 'm'; ; from = `${found.at(-1)}\0`) {
        const { rows, isLast } = await database.read(from, 'n', limit, view);
        // A reader may use only a part of its page.
        found.push(...rows.slice(0, isLast ? limit : limit - 10).map(({ key }) => key));
        if (isLast) return found;
      }
    });
    expect(await Promise.all(readers)).toEqual([kept, kept, kept]);
    const targets = seeks.mock.calls.map(([, key]) => String(key));
    expect(targets.length).toBeGreaterThan(20);
    expect(targets.filter((key) => key !== 'head' && !kept.includes(key))).toEqual([]);
    const rowsRead = reads.mock.settledResults.reduce((sum, { value }) => sum + value.length, 0);
    expect(rowsRead).toBeLessThan(1.2 * readers.length * kept.length);
  });
});
