#!/usr/bin/env node
// Running or importing this file installs the packages of .config/dev-tools, unless the installed
// ones already match the lock file. Each package is then linked into the checkout's node_modules,
// so that scripts, tests and their temporary projects import it like any other.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const folder = path.join(root, '.config/dev-tools');
const has = (name) => existsSync(path.join(folder, name));
const read = (name) => readFileSync(path.join(folder, name), 'utf8');

/** The folder of the tools' programs, for PATH. */
export const DEV_TOOLS_BIN = path.join(folder, 'node_modules/.bin');

/** This file is written last, so that an interrupted installation is repeated. */
const STAMP = 'node_modules/.installed';

/**
 * Whether all installed packages are still there. `npm install` in the checkout follows the
 * symlinks to the tools, and removes the packages nested in them.
 */
function isComplete() {
  const list = 'node_modules/.package-lock.json';
  return has(list) && Object.keys(JSON.parse(read(list)).packages).every(has);
}

function install() {
  const wanted = createHash('sha256')
    .update(read('package.json') + read('package-lock.json'))
    .digest('hex');
  if (has(STAMP) && read(STAMP) === wanted && isComplete()) return;

  console.error('Installing the packages of .config/dev-tools.');
  // Windows starts npm only through a shell. npm's output is redirected to stderr, because the
  // calling script may be printing JSON to stdout.
  const options = { cwd: folder, shell: true, stdio: ['ignore', 2, 2] };
  if (spawnSync('npm ci --prefix . --include=dev --prefer-offline', options).status !== 0) {
    console.error(
      'npm could not install .config/dev-tools. Fix its error above, and repeat the command.',
    );
    process.exit(1);
  }
  writeFileSync(path.join(folder, STAMP), wanted);
}

/**
 * Symlinks a tool into the checkout's node_modules. This is needed even if the tool is already
 * installed, because `npm ci` in the checkout removes the symlinks.
 */
function linkPackage(name) {
  const [link, target] = [root, folder].map((one) => path.join(one, 'node_modules', name));
  if (existsSync(link) && realpathSync(link) === realpathSync(target)) return;
  rmSync(link, { recursive: true, force: true });
  mkdirSync(path.dirname(link), { recursive: true });
  symlinkSync(target, link, 'junction');
}

install();
for (const name of Object.keys(JSON.parse(read('package.json')).devDependencies)) linkPackage(name);
