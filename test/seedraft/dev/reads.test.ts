/** Proves which of the files that code touches while it loads cause a reload. */
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import { recordReads } from '../../../packages/seedraft/src/dev/file-access.ts';
import { readStamp, Watcher } from '../../../packages/seedraft/src/dev/watcher.ts';
import { temporaryFolder } from '../../tools/members.ts';

test.each([
  ['a listed folder', 'fs.readdirSync(folder)', 'new', true],
  ['a swap file', 'fs.readdirSync(folder)', '.old.swp', false],
  ['an optional file', 'fs.existsSync(folder + "/new")', 'new', true],
  ['a folder of uploads', 'fs.existsSync(folder)', 'new', false],
  ['an opened file', 'fs.closeSync(fs.openSync(folder + "/old"))', 'old', true],
  ['a log', 'fs.closeSync(fs.openSync(folder + "/old", "a"))', 'old', false],
  ['a folder that only other code lists', '', 'new', false],
])('%s', async (_, code, written, isNoticed) => {
  const [folder, reads] = [temporaryFolder(), []];
  const module = `${folder}/my code.mjs`;
  fs.writeFileSync(`${folder}/old`, '');
  fs.writeFileSync(module, `import fs from 'node:fs'; const folder = import.meta.dirname; ${code}`);
  const load = async () => [fs.readdirSync(folder), createRequire(import.meta.url)(module)];
  await recordReads(module, load, (...read) => reads.push(read));
  fs.writeFileSync(`${folder}/${written}`, 'text');
  expect(reads.some(([file, stamp]) => readStamp(file) !== stamp)).toBe(isNoticed);
});

test('a file that changes during each load causes only a few reloads', () => {
  const [file, watcher] = [`${temporaryFolder()}/prices.csv`, new Watcher()];
  const stopped = [true, true, true, true, true, true, false, true].map((isChanged) => {
    watcher.beginLoad();
    watcher.add(file);
    if (isChanged) fs.appendFileSync(file, '1');
    return watcher.endLoad().length;
  });
  expect(stopped).toEqual([0, 0, 0, 0, 1, 1, 0, 0]);
});
