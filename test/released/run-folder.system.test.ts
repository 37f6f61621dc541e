/**
 * A run folder of 0.1.0 (run-folder/, written by commit cd545c3; a cut-off leader answers a lease
 * read too late) can be used: its plan runs with today's code, and people are told first that
 * another build recorded it, then whether its rule still breaks. Only a replay needs the old build.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { run } from 'seedraft/sim';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readRecordedRun } from '../../packages/seedraft/src/run-folder/read.ts';

const COMMAND = new URL('../../packages/seedraft/bin/seedraft.js', import.meta.url).pathname;
let place = '';
beforeAll(() => {
  place = mkdtempSync(path.join(tmpdir(), 'seedraft-released-'));
  cpSync(new URL('run-folder', import.meta.url), path.join(place, 'old'), { recursive: true });
});
afterAll(() => rmSync(place, { recursive: true }));

const seedraft = (...args) =>
  spawnSync(process.execPath, [COMMAND, ...args], { cwd: place, encoding: 'utf8' });

test('shrink, explain and report run its plan, and say what has changed', () => {
  const { rule } = run(readRecordedRun(path.join(place, 'old')).plan);
  const now = rule === 'S16' ? 'does so too' : 'ends as pass';
  for (const args of [['explain'], ['report'], ['shrink', '--runs', '3']]) {
    const { status, stderr } = seedraft(...args, 'old');
    const [first, second] = stderr.split('\n');
    expect(first).toMatch(/^old was recorded by .*seedraft 0\.1\.0.*: its plan runs with the code/);
    expect(second).toBe(`The recorded run broke S16; with this build it ${now}.`);
    expect(status).toBe(rule === null || args[0] === 'report' ? 0 : 10);
  }
});

test('replay names the build that it needs', () => {
  const { status, stderr } = seedraft('replay', 'old');
  expect(status).toBe(64);
  expect(stderr).toMatch(/old was recorded by .*seedraft 0\.1\.0/);
});
