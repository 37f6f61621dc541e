/** Proves that the store of a protocol's records returns what was written, or refuses to open. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DirectoryNames } from '../../../packages/store/src/level/directory-names.ts';
import { openRecords } from '../../../packages/store/src/level/index.ts';
import { temporaryFolder } from '../../tools/members.ts';

const key = fc.constantFrom('head', '', '1', '\ud800', 'ü', '__proto__', ...'abcdefgh');
const writes = fc.array(fc.array(fc.tuple(key, fc.option(fc.uint8Array()))), { minLength: 1 });
const listed = (records) => [...records].map(([name, bytes]) => [name, [...bytes]]);

async function filled(starts) {
  const [folder, model] = [temporaryFolder(), new Map()];
  for (const batches of await fc.sample(writes, { numRuns: starts })) {
    const { store, records } = await openRecords(folder, true);
    expect(listed(records)).toEqual(listed(model));
    await Promise.all(batches.map((changes) => store.write(changes)));
    for (const [name, bytes] of batches.flat()) bytes ? model.set(name, bytes) : model.delete(name);
    await store.close();
  }
  return { folder, model };
}

test('it behaves as a Map through restarts, with the order of its keys', async () => {
  expect((await filled(15)).model.size).toBeGreaterThan(9);
});

// LevelDB may have started a new log file, which survives a power loss only if the directory is
// synced.
test('a write fails if the directory cannot be synced after it', async () => {
  const { store } = await openRecords(temporaryFolder(), true);
  const sync = vi.spyOn(DirectoryNames.prototype, 'sync').mockRejectedValue(new Error('EIO'));
  onTestFinished(async () => {
    sync.mockRestore();
    await store.close();
  });
  await expect(store.write([['a', new Uint8Array(1)]])).rejects.toThrow('EIO');
});

test.each([
  ['a missing file', (file) => rmSync(file)],
  ['an empty file', (file) => writeFileSync(file, '')],
  ['a lost byte', (file, bytes) => writeFileSync(file, bytes.subarray(0, -1))],
  ['a flipped bit', (file, bytes) => writeFileSync(file, bytes.with(10, bytes[10] ^ 1))],
])('%s is noticed', async (_, damage) => {
  const { folder } = await filled(2);
  const names = readdirSync(path.join(folder, 'records')).filter((name) => !name.startsWith('LO'));
  expect(names.join()).toMatch(/ldb.*log.*CURRENT.*MANIFEST.*TAIL/);
  for (const name of names) {
    const copy = temporaryFolder();
    cpSync(folder, copy, { recursive: true });
    const file = path.join(copy, 'records', name);
    damage(file, readFileSync(file));
    expect((await openRecords(copy, true)).code, name).toBe('DIRECTORY_DAMAGED');
  }
});
