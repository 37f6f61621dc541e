/** Proves that a read keeps its index if it waits for an older entry that advances cluster time. */
import path from 'node:path';
import { expect, test } from 'vitest';
import { runInProcess } from '../tools/in-process.ts';
import { temporaryFolder } from '../tools/members.ts';

test('a slow leader confirms a tick only after a later read has its index', async () => {
  const config = path.join(import.meta.dirname, '../machine/shop.ts');
  const words = ['run', 'steady', '--seed', 'fresh-0.9.0/5171', '--config', config];
  const { code, stdout } = await runInProcess({ cwd: temporaryFolder() }, ...words);
  expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining('PASS') });
});
