/** Proves that a data directory keeps its id from one start to the next. */
import { mkdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { recordDirectory } from '../../packages/node/src/storage/directory-record.ts';
import { temporaryFolder } from '../tools/members.ts';

const changedAt = (folder) => statSync(folder, { bigint: true }).ctimeNs;

test('a directory that has not changed since its birth, like a fast copy, is no copy later', async () => {
  const directory = path.join(temporaryFolder(), 'data');
  mkdirSync(directory);
  await expect.poll(() => changedAt(temporaryFolder()) > changedAt(directory)).toBe(true);
  const start = () => recordDirectory(directory, { core: { entries: [] } });
  expect(start()).toEqual(start());
});
