/**
 * Proves: rows that 0.8.0 has damaged are healed at their first start, 0.8.0 can still open them, and
 * they are healed again after it has. Later releases do not have that bug.
 */
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { DurableFiles } from '../../../packages/store/src/level/files.ts';
import { healRows } from '../../../packages/store/src/level/heal.ts';
import { openRows } from '../../../packages/store/src/level/level-rows.ts';
import { sealRow } from '../../../packages/store/src/rows/sealed-row.ts';
import { importReleased, releasedBuild } from '../../released/build.ts';
import { drawFrom } from '../../soak/draw.ts';
import { Scratch } from '../real-member.ts';

const released = await releasedBuild('0.8.0');
const scratch = new Scratch();
afterAll(() => scratch.remove());

const KEYS = Array.from({ length: 300 }, (_, n) => `m${1000 + n}`);

test.skipIf(released === null)('rows that 0.8.0 has damaged', async () => {
  const old = (file) => importReleased(released, `packages/store/dist/level/${file}.js`);
  const [{ openDatabase }, { openRows: openOldRows }] = await Promise.all([
    old('database'),
    old('level-rows'),
  ]);
  const directory = scratch.fresh();
  const location = path.join(directory, 'rows-000001');
  mkdirSync(location, { recursive: true });
  const newest = new Map();
  const wrongIn = (get) => KEYS.filter((key) => !get(key)?.equals(newest.get(key)));
  const draw = drawFrom(1);
  let version = 0;

  /** Overwrites rows under a view, until a point read is stale. */
  async function damage() {
    const tuning = { writeBufferSize: 256 << 10, maxFileSize: 1 << 20 };
    const database = await openDatabase(location, 'either', tuning);
    const write = (keys) => {
      for (const key of keys) newest.set(key, sealRow(key, Buffer.alloc(10_000, `${++version} `)));
      return database.write({
        deletes: [],
        puts: keys.map((key) => ({ key, value: newest.get(key) })),
      });
    };
    await write(KEYS);
    await database.compact('a', 'z');
    database.freeze();
    for (let round = 0; wrongIn(database.getNow).length === 0; round += 1) {
      expect(round, 'rounds without a stale row').toBeLessThan(500);
      const first = draw(KEYS.length - 30);
      for (let time = 0; time < 4; time += 1) await write(KEYS.slice(first, first + 30));
      const key = KEYS[draw(KEYS.length)];
      if (round % 4 === 3) await database.compact(key, key);
    }
    await database.close();
  }

  async function expectRight(open, place = directory) {
    const rows = await open(new DurableFiles(), place, expect.fail);
    expect(wrongIn((key) => rows.get(key))).toEqual([]);
    await rows.close();
    return rows.warning;
  }

  for (const _life of ['first start', 'after a rollback']) {
    // A compaction that was running may have merged the stale row away.
    let killed;
    for (let attempt = 0, healed = 0; healed === 0; attempt += 1) {
      expect(attempt, 'attempts without lasting damage').toBeLessThan(10);
      await damage();
      killed = scratch.copyOf(directory);
      ({ healed } = await healRows(new DurableFiles(), path.join(killed, 'rows-000001')));
    }
    await expectRight(openOldRows, killed);

    expect(await expectRight(openRows)).toMatch(/^healed \d+ keys? of the state on disk/);
    expect(await expectRight(openRows)).toBeNull();
    await expectRight(openOldRows);
    expect(await expectRight(openRows)).toBeNull();
  }
});
