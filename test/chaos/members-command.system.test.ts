/** Proves the client of `fuzz members` as the command loads it, with a bundle for each entry. */
import { expect, test } from 'vitest';
import { runInProcess } from '../tools/in-process.ts';
import { temporaryFolder } from '../tools/members.ts';

test.each([
  [
    'a value that tables rightly refuse as too large',
    'fast-links --root release-0.9.0 --seeds 430..430',
  ],
  ['a first client that cannot connect amid the faults', 'cuts --root end-0.9.0 --seeds 267..267'],
])('%s raises no alarm', async (_, seed) => {
  const words = `fuzz members ${seed} --workers 1`;
  const { code, stdout } = await runInProcess({ cwd: temporaryFolder() }, ...words.split(' '));
  expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining('PASS') });
});
