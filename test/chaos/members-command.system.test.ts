/** Proves the client of `fuzz members` as the command loads it, with a bundle for each entry. */
import { expect, test } from 'vitest';
import { runInProcess } from '../tools/in-process.ts';
import { temporaryFolder } from '../tools/members.ts';

test('a value that tables rightly refuse as too large is no wrong result', async () => {
  const words = 'fuzz members fast-links --root release-0.9.0 --seeds 430..430 --workers 1';
  const { code, stdout } = await runInProcess({ cwd: temporaryFolder() }, ...words.split(' '));
  expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining('PASS') });
});
