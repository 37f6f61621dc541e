#!/usr/bin/env node
// `node scripts/readme.mjs [FOLDER]` follows the README as a newcomer does, with the Node and
// npm in PATH. It clones HEAD, and runs the README's commands as written, up to the start of a
// cluster. It also runs the line that `npm run fuzz` prints to replay a seed. If root starts it, the
// commands run as the user nobody. It needs a registry. With FOLDER, which must be new or empty,
// the built clone is kept as FOLDER/seedraft.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const [kept] = process.argv.slice(2);
const place = path.resolve(kept ?? mkdtempSync(path.join(tmpdir(), 'seedraft-readme-')));
const clone = path.join(place, 'seedraft');

/** A newcomer's shell lacks this checkout's programs, which `npm run` adds. */
const env = {
  ...process.env,
  PATH: process.env.PATH.split(path.delimiter)
    .filter((folder) => !folder.endsWith('node_modules/.bin'))
    .join(path.delimiter),
  NO_COLOR: '1',
  PWD: clone,
};

/** This limit only ends a command that hangs. */
const TIMEOUT_MS = 1_200_000;
const NOBODY = 65534;

/** Root may read and delete any file, which hides failures that everybody else gets. */
function dropPrivileges() {
  const registry = execFileSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).trim();
  // These variables name root's folders.
  for (const name of Object.keys(env)) if (/^(npm_|XDG_|TMPDIR$)/i.test(name)) delete env[name];
  Object.assign(env, { HOME: place, npm_config_registry: registry });
  execFileSync('chown', ['-R', `${NOBODY}:${NOBODY}`, place]);
  process.setgroups([]);
  process.setgid(NOBODY);
  process.setuid(NOBODY);
}

/**
 * Runs a line in the folder that the line before it left, and returns its stdout. It must succeed,
 * or end in a comment such as `# exit 10`.
 */
function run(line) {
  console.log(`$ ${line}`);
  const began = performance.now();
  const script = `${line}\ncode=$?; printf '%s\\n' "$PWD" "$OLDPWD" >&3; exit $code`;
  const { status, stdout, output } = spawnSync('bash', ['-c', script], {
    cwd: env.PWD,
    env,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit', 'pipe'],
    maxBuffer: 1 << 26,
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  console.log(`${stdout}(${Math.round((performance.now() - began) / 1000)} s)\n`);
  assert.equal(status, Number(/# exit (\d+)$/.exec(line)?.[1] ?? 0), `the exit code of: ${line}`);
  [env.PWD, env.OLDPWD] = output[3].split('\n');
  return stdout;
}

/**
 * Pins Vitest and fast-check in a command line to the versions that this repository uses, since a
 * newer fast-check may generate different scenarios.
 */
function pinned(line) {
  const { devDependencies } = JSON.parse(readFileSync(path.join(clone, 'package.json'), 'utf8'));
  return line.replaceAll(/\b(vitest|fast-check)@(\d+)/g, (written, name, major) => {
    assert.ok(devDependencies[name].startsWith(`${major}.`), `package.json lacks ${written}`);
    return `${name}@${devDependencies[name]}`;
  });
}

/** Applies a diff of one hunk without a header. */
function patch(file, lines) {
  const without = (sign) =>
    lines.flatMap((line) => (line.startsWith(sign) ? [] : line.slice(1))).join('\n');
  const parts = readFileSync(file, 'utf8').split(without('+'));
  assert.equal(parts.length, 2, `the diff does not fit ${file}`);
  writeFileSync(file, parts.join(without('-')));
}

/** test/docs/pages.system.test.ts says what each kind of block means. */
function follow(readme) {
  const [beforeCluster] = readme.split('```sh terminal');
  const [first, ...blocks] = beforeCluster.matchAll(/^```(\w+) ?(.*)\n([\s\S]*?)^```$/gm);

  const [fuzz, test] = first[3].split('\n');
  const summary = run(fuzz);
  assert.equal(summary.match(/^PASS /gm)?.length, 1, `${fuzz} must print one verdict`);
  assert.doesNotMatch(summary, /not tested/);
  const [replay] = /\bnpx seedraft (run|replay) .*/.exec(summary) ?? [];
  assert.ok(replay, `${fuzz} prints no line that replays a seed`);
  run(replay);
  // Both README commands begin with `npm ci`. It has already run, so skip it here.
  let output = run(test.replace(/^npm ci && /, ''));

  for (const [, language, name, text] of blocks) {
    const lines = text.trimEnd().split('\n');
    if (language === 'sh') output = lines.map(pinned).map(run).at(-1);
    else if (language === 'text') assert.equal(output.slice(0, text.length), text);
    else if (language === 'diff') patch(path.join(env.PWD, name), lines);
    else if (name !== '') writeFileSync(path.join(env.PWD, name), text);
  }
}

mkdirSync(place, { recursive: true });
if (readdirSync(place).length > 0) {
  console.error(`${place} is not empty. Name a new folder, or none.`);
  process.exit(64);
}
try {
  // Avoid hard links, or changing the clone's owner would also affect this repository's objects.
  const flags = ['--quiet', '--no-hardlinks', '-c', 'advice.detachedHead=false'];
  execFileSync('git', ['clone', ...flags, root, clone]);
  if (process.getuid?.() === 0) dropPrivileges();
  run('id -un && node --version && npm --version');
  follow(readFileSync(path.join(clone, 'README.md'), 'utf8'));
} finally {
  if (kept === undefined) rmSync(place, { recursive: true, force: true });
}
