/** Proves that a failed run which an earlier release has recorded can still be examined. */
import { cpSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { runProgram } from '../tools/command.ts';
import { runInProcess } from '../tools/in-process.ts';
import { temporaryFolder } from '../tools/members.ts';
import { releasedBuild } from './build.ts';

const build = await releasedBuild();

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

test.skipIf(build === null)(
  'a plan of the previous release keeps its faults of the tail marker',
  async () => {
    const cwd = temporaryFolder();
    const faults = ['old-store', 'lost-store'].map((name, at) => ({
      at: `${at + 1}s`,
      [name]: { store: 'witness' },
    }));
    writeFileSync(
      path.join(cwd, 'old.yaml'),
      JSON.stringify({ name: 'old', workload: { for: '4s' }, faults }),
    );
    const command = [
      path.join(build, 'packages/seedraft/bin/seedraft.js'),
      'run',
      'old.yaml',
      '--seed',
      '1',
      '--save',
    ];
    expect(await runProgram(process.execPath, command, { cwd })).toMatchObject({ code: 0 });

    const { code, stderr } = await runInProcess({ cwd }, 'report', 'runs/old-seed-1');
    expect(code, stderr).toBe(0);
  },
);
