/** Proves that a failed run which 0.9.0 has recorded can still be examined. */
import { cpSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { runInProcess } from '../tools/in-process.ts';
import { temporaryFolder } from '../tools/members.ts';

function seedraft(...args) {
  const cwd = temporaryFolder();
  cpSync(new URL('run-folder', import.meta.url), path.join(cwd, 'old'), { recursive: true });
  return runInProcess({ cwd }, ...args, 'old', '--config', 'old/config.mjs');
}

test('shrink, explain and report run its plan, and say what has changed', async () => {
  for (const args of [['explain'], ['report'], ['shrink', '--runs', '3']]) {
    const { code, stderr } = await seedraft(...args);
    const [first, second] = stderr.split('\n');
    expect(first).toMatch(/^old was recorded by .*seedraft 0\.9\.0.*: its plan runs with the code/);
    expect(second).toMatch(/^The recorded run broke MACHINE.*; with this build it does so too\.$/);
    expect(code).toBe(args[0] === 'report' ? 0 : 10);
  }
});

test('replay names the build that it needs', async () => {
  const { code, stderr } = await seedraft('replay');
  expect(code).toBe(64);
  expect(stderr).toMatch(/old was recorded by .*seedraft 0\.9\.0/);
});
