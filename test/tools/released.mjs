#!/usr/bin/env node
// `node released.mjs [VERSION|COMMIT]` builds a release (default: the latest) and prints its folder.
// The source comes from the repository's history, and the build is kept in the user's cache folder.
// Exits with 3 if there is no history or no registry.
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const RELEASES = {
  '0.1.0': 'cd545c33b1da1215e9a00adf64385cf3db92e858',
  '0.2.0': 'a116c6b51546419a02f8ed8ab863270a41b8bf4a',
  '0.3.0': '7ba6c9c1ee6645e2a3f4c883b8708102b842fa95',
  '0.4.0': '7bd073ae0db2d585b9aa84dbd1cc1caaf1487b4f',
  '0.5.0': '2eafafd43353c099da9acebd824eddf036a1f262',
  '0.6.0': '7f3fefca0edb5c15a072e3e2f269ba2831a892fb',
  '0.7.0': '8c0dcaffec90398deec9438f4289fdd7c0d64482',
  '0.8.0': 'b69cd51360bcaae477f06a34d2a73e456ebded82',
  '0.9.0': '02d1d32a2aa1de76cf959e2a738b7b4e866b9209',
  '0.10.0': 'e2c6296a84d3cef0e65722e30f5185e651b04a86',
};
const asked = process.argv[2] ?? Object.keys(RELEASES).at(-1);
const COMMIT = /^[0-9a-f]{7,40}$/.test(asked) ? asked : RELEASES[asked];
if (COMMIT === undefined) {
  console.error(`${asked} is not a commit's hash, nor one of ${Object.keys(RELEASES).join(', ')}`);
  process.exit(2);
}
const root = fileURLToPath(new URL('../..', import.meta.url));
const cache = path.join(
  process.env.XDG_CACHE_HOME || path.join(homedir(), '.cache'),
  'seedraft',
  'released',
);
const folder = path.join(cache, COMMIT.slice(0, 7));
const lock = `${folder}.lock`;

// Under Vitest, the host's certificates are in another variable.
process.env.NODE_EXTRA_CA_CERTS ||= process.env.REGISTRY_CA_CERTS ?? '';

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

/** Takes the lock, or returns false if it is held. Removes the lock of a process that has died. */
function takeLock() {
  try {
    writeFileSync(lock, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if (error.code !== 'EEXIST') throw error;
  }
  const holder = existsSync(lock) ? Number(readFileSync(lock, 'utf8')) : 0;
  // An empty file means that its holder has not written its pid yet.
  if (holder > 0 && !isAlive(holder)) rmSync(lock, { force: true });
  return false;
}

function hasCommit(commit) {
  try {
    run(root, 'git', 'cat-file', '-e', `${commit}^{commit}`);
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns the released commit as a tar archive. A shallow clone first fetches it from origin.
 */
function archive() {
  const isShallow = run(root, 'git', 'rev-parse', '--is-shallow-repository').toString().trim();
  if (!hasCommit(COMMIT)) {
    if (isShallow !== 'true') throw new Error("this repository's history does not have it");
    run(root, 'git', 'fetch', '--quiet', '--no-tags', '--depth', '1', 'origin', COMMIT);
  }
  return run(root, 'git', 'archive', COMMIT);
}

/** A release builds itself with its own tools, so that no change to this checkout can break it. */
function build() {
  const partial = mkdtempSync(`${folder}.part-`);
  try {
    execFileSync('tar', ['-x'], { cwd: partial, input: archive() });
    const quietly = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
    run(partial, 'npm', 'ci', '--include=dev', ...quietly);
    const { scripts } = JSON.parse(readFileSync(path.join(partial, 'package.json')));
    run(partial, 'npm', 'run', 'prepare' in scripts ? 'prepare' : 'build');
    renameSync(partial, folder);
  } finally {
    rmSync(partial, { recursive: true, force: true });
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
  const message = (error.stderr?.toString() || error.message).trim().split('\n')[0];
  console.error(`the released version ${COMMIT.slice(0, 7)} cannot be built here: ${message}`);
  process.exitCode = 3;
}
