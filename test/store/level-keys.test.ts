/** Proves: every way to read LevelDB finds a key's own value, whatever was read before. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { openDatabase } from '../../packages/store/src/level/database.ts';

const textOf = (bytes) => bytes && Buffer.from(bytes).toString();

// Whatever size a buffer for keys has, some shift puts a character across its end.
const CASES = ['\0', '\x80', 'я', '€', '😀'].flatMap((one) => [0, 1, 2, 3].map((by) => [one, by]));

test.each(CASES)('ever longer keys of %j, shifted by %i bytes', async (character, shift) => {
  const place = mkdtempSync(path.join(tmpdir(), 'seedraft-level-keys-'));
  const database = await openDatabase(place, 'fresh');
  onTestFinished(async () => {
    await database.close();
    rmSync(place, { recursive: true });
  });
  const stem = `k${'k'.repeat(shift)}`;
  const keys = ['a', ...Array.from({ length: 100 }, (_, n) => stem + character.repeat(n))];
  await database.write({
    deletes: [],
    puts: keys.map((key) => ({ key, value: Buffer.from(key) })),
  });

  expect(keys.map((key) => textOf(database.getNow(key)))).toEqual(keys);
  expect((await Promise.all(keys.map(database.get))).map(textOf)).toEqual(keys);
  expect((await database.getMany(keys)).map(textOf)).toEqual(keys);
  const { rows } = await database.read(keys[40], keys[90], 100);
  expect(rows.map(({ key }) => key)).toEqual(keys.slice(40, 90));
});
