#!/usr/bin/env node
// node released.mjs [VERSION]: a released version (default 0.1.0), to run beside this one. It is
// taken from the repository's history, compiled once, and kept in the user's cache folder. Prints
// its folder. Exits with 3 and one line when it cannot be had here (no history, no registry).
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const RELEASES = {
  '0.1.0': 'cd545c33b1da1215e9a00adf64385cf3db92e858',
  '0.2.0': 'a116c6b51546419a02f8ed8ab863270a41b8bf4a',
};
const COMMIT = RELEASES[process.argv[2] ?? '0.1.0'];
if (COMMIT === undefined) {
  console.error(`${process.argv[2]} is not one of ${Object.keys(RELEASES).join(', ')}`);
  process.exit(2);
}
const top = fileURLToPath(new URL('../..', import.meta.url));
const cache = path.join(
  process.env.XDG_CACHE_HOME || path.join(homedir(), '.cache'),
  'seedraft',
  'released',
);
const folder = path.join(cache, COMMIT.slice(0, 7));
const lock = `${folder}.lock`;

function run(cwd, program, ...args) {
  const env = { ...process.env, npm_config_loglevel: 'error' };
  return execFileSync(program, args, { cwd, env, stdio: 'pipe', maxBuffer: 256 * 1024 * 1024 });
}

function isAlive(pid) {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return error.code === 'EPERM';
  }
}

/** False: another process builds it. The lock of one that died is taken over. */
function takeLock() {
  try {
    writeFileSync(lock, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if (error.code !== 'EEXIST') throw error;
  }
  const holder = existsSync(lock) ? Number(readFileSync(lock, 'utf8')) : 0;
  // An empty file was made this very moment.
  if (holder > 0 && !isAlive(holder)) rmSync(lock, { force: true });
  return false;
}

function has(commit) {
  try {
    run(top, 'git', 'cat-file', '-e', `${commit}^{commit}`);
    return true;
  } catch {
    return false;
  }
}

/**
 * Of the released commit. A shallow clone, as CI services make them, fetches it from where it came
 * from.
 */
function archive() {
  const isShallow = run(top, 'git', 'rev-parse', '--is-shallow-repository').toString().trim();
  if (!has(COMMIT)) {
    if (isShallow !== 'true') throw new Error("this repository's history does not have it");
    run(top, 'git', 'fetch', '--quiet', '--no-tags', '--depth', '1', 'origin', COMMIT);
  }
  return run(top, 'git', 'archive', COMMIT);
}

function build() {
  const place = mkdtempSync(`${folder}.part-`);
  try {
    execFileSync('tar', ['-x'], { cwd: place, input: archive() });
    const quietly = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
    run(place, 'npm', 'ci', '--omit=dev', ...quietly);
    // This checkout's compiler and types serve: a release needs no second check of its types.
    const types = path.join(place, 'node_modules/@types');
    rmSync(types, { recursive: true, force: true });
    symlinkSync(path.join(top, 'node_modules/@types'), types);
    const compiler = path.join(top, 'node_modules/@typescript/native/bin/tsc');
    run(place, process.execPath, compiler, '-b', '--noCheck', 'packages/seedraft');
    rmSync(types);
    renameSync(place, folder);
  } finally {
    rmSync(place, { recursive: true, force: true });
  }
}

try {
  mkdirSync(cache, { recursive: true });
  while (!existsSync(folder)) {
    if (!takeLock()) {
      await pause(200);
      continue;
    }
    try {
      if (!existsSync(folder)) build();
    } finally {
      rmSync(lock, { force: true });
    }
  }
  console.log(folder);
} catch (error) {
  const said = (error.stderr?.toString() || error.message).trim().split('\n')[0];
  console.error(`the released version ${COMMIT.slice(0, 7)} cannot be built here: ${said}`);
  process.exitCode = 3;
}
