import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { run } from '#simulator';
import { readRecordedRun } from '../../packages/testbed/src/run-folder/read.ts';
import { runInProcess } from '../tools/in-process.ts';

let place = '';
beforeAll(() => {
  place = mkdtempSync(path.join(tmpdir(), 'seedraft-released-'));
  cpSync(new URL('run-folder', import.meta.url), path.join(place, 'old'), { recursive: true });
});
afterAll(() => rmSync(place, { recursive: true }));

const seedraft = (...args) => runInProcess({ cwd: place }, ...args);

test('shrink, explain and report run its plan, and say what has changed', async () => {
  const { rule } = run(readRecordedRun(path.join(place, 'old')).plan);
  const now = rule === 'S16' ? 'does so too' : 'ends as pass';
  for (const args of [['explain'], ['report'], ['shrink', '--runs', '3']]) {
    const { code, stderr } = await seedraft(...args, 'old');
    const [first, second] = stderr.split('\n');
    expect(first).toMatch(/^old was recorded by .*seedraft 0\.1\.0.*: its plan runs with the code/);
    expect(second).toBe(`The recorded run broke S16; with this build it ${now}.`);
    expect(code).toBe(rule === null || args[0] === 'report' ? 0 : 10);
  }
});

test('replay names the build that it needs', async () => {
  const { code, stderr } = await seedraft('replay', 'old');
  expect(code).toBe(64);
  expect(stderr).toMatch(/old was recorded by .*seedraft 0\.1\.0/);
});
