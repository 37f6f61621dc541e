/**
 * Proves that the store handles different paths to the same folder, and retries when Windows
 * refuses to rename a file that is in use.
 */
import { mkdirSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { takeExclusively } from '../../packages/store/src/level/exclusive.ts';
import { DurableFiles } from '../../packages/store/src/level/files.ts';
import { renameWithRetries } from '../../packages/store/src/level/rename.ts';
import { claimWindows, spyOnFs } from '../tools/like-windows.ts';
import { temporaryFolder } from '../tools/members.ts';

test('the parent of each new folder is synced, however mkdir spells its result', () => {
  const [top, real, steps] = [temporaryFolder(), mkdirSync, []];
  spyOnFs('mkdirSync').mockImplementation((...given) => `\\\\?\\${real(...given)}`);
  const files = new DurableFiles((step) => expect(steps.push(step)).toBeLessThan(10));
  files.makeDirectory(`${top}/a/b`);
  expect(steps).toEqual([`mkdir ${top}/a/b`, `sync ${top}/a`, `sync ${top}`]);
});

test('one process cannot lock a directory twice through a link', async () => {
  const [directory, link] = [temporaryFolder(), path.join(temporaryFolder(), 'link')];
  symlinkSync(directory, link);
  const held = await takeExclusively(new DurableFiles(), directory);
  expect((await takeExclusively(new DurableFiles(), link)).code).toBe('DIRECTORY_LOCKED');
  await held.release();
});

test('only on Windows, the rename of a file in use is retried, and not for ever', () => {
  const failing = (code) => () => {
    throw Object.assign(new Error(code), { code });
  };
  const rename = spyOnFs('renameSync').mockImplementation(failing('EPERM'));
  expect(() => renameWithRetries('a', 'b')).toThrow('EPERM');
  expect(rename).toHaveBeenCalledTimes(1);

  claimWindows();
  rename.mockImplementationOnce(failing('EBUSY')).mockImplementationOnce(() => {});
  renameWithRetries('a', 'b');
  rename.mockImplementationOnce(failing('ENOENT'));
  expect(() => renameWithRetries('a', 'b')).toThrow('ENOENT');
  expect(() => renameWithRetries('a', 'b')).toThrow('EPERM');
});
