/** Proves: freeing the space of old contents never touches a file that is written or read. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ContentFiles, contentFilesIn } from '../../packages/store/src/level/content-files.ts';
import { DurableFiles } from '../../packages/store/src/level/files.ts';

const BYTES = Uint8Array.from({ length: 1000 }, (_, at) => at);

let folder: string;
let files: ContentFiles;
beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'seedraft-contents-'));
  files = new ContentFiles(new DurableFiles(), folder);
});
afterEach(async () => {
  await files.close();
  rmSync(folder, { recursive: true });
});

// A backup or a snapshot may end at any moment, and then frees all that is no longer in use.
test.each([
  ['the first', 0],
  ['one after contents that are all unused', BYTES.length],
])('an append survives a drop while it is in flight: %s', async (_, place) => {
  if (place > 0) await files.append(0, BYTES);

  const appending = files.append(place, BYTES);
  files.drop(place);
  await appending;

  expect(await files.read([{ place, length: BYTES.length }])).toEqual([BYTES]);
  expect(contentFilesIn(folder)).toHaveLength(1);
});

test('the last file is deleted once all its contents are unused', async () => {
  await files.append(0, BYTES);
  files.drop(BYTES.length);
  expect(contentFilesIn(folder)).toEqual([]);
});
