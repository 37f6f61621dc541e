/**
 * `npm run soak -- level`: compares each major version of classic-level on the simulated LevelDB
 * with the real one, and runs its abstract-level's own test suite. Needs an npm registry.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ROOT } from '../mutants/root.ts';

const MAJORS = ['1', '2', '3'];

const top = mkdtempSync(path.join(tmpdir(), 'seedraft-level-'));
try {
  const folders = MAJORS.map((major) => {
    const cwd = path.join(top, major);
    mkdirSync(cwd);
    writeFileSync(path.join(cwd, 'package.json'), '{ "private": true }');
    const install = ['install', '--no-audit', '--no-fund', `classic-level@${major}`];
    execFileSync('npm', install, { cwd, stdio: ['ignore', 'ignore', 'inherit'] });
    return cwd;
  });

  const vitest = 'node_modules/vitest/vitest.mjs run -c .config/vitest.config.ts'.split(' ');
  const { status } = spawnSync(process.execPath, [...vitest, 'test/programs/level/like-real'], {
    cwd: ROOT,
    env: { ...process.env, LEVEL_PROJECTS: folders.join(path.delimiter) },
    stdio: 'inherit',
  });
  process.exitCode = status ?? 1;
} finally {
  rmSync(top, { recursive: true });
}
