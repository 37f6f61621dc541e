#!/usr/bin/env node
// `node test/tools/readme.mjs [FOLDER]` follows the README as a newcomer does, with the Node and
// npm in PATH. It clones HEAD, and runs the README's commands as written, up to the fix of its
// example. It also runs the line that `npm run fuzz` prints to replay a seed. Needs a registry, or
// npm's cache. With FOLDER, the built clone is kept as FOLDER/seedraft.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));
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
  });
  console.log(`${stdout}(${Math.round((performance.now() - began) / 1000)} s)\n`);
  assert.equal(status, Number(/# exit (\d+)$/.exec(line)?.[1] ?? 0), `the exit code of: ${line}`);
  [env.PWD, env.OLDPWD] = output[3].split('\n');
  return stdout;
}

function follow(readme) {
  const [beforeFix] = readme.split('```diff');
  const linesOf = ([, block]) => block.trimEnd().split('\n');
  const [fuzz, ...rest] = [...beforeFix.matchAll(/^```sh.*\n([^`]*)```$/gm)].flatMap(linesOf);

  const [replay] = /\bnpx seedraft (run|replay) .*/.exec(run(fuzz)) ?? [];
  assert.ok(replay, `${fuzz} prints no line that replays a seed`);
  run(replay);

  const [, name, scenario] = /^```yaml (\S+)\n([^`]*)```$/m.exec(beforeFix);
  writeFileSync(path.join(clone, name), scenario);
  // .ci/run calls `npm test` in its own clean checkout.
  const failure = rest
    .filter((line) => !line.startsWith('npm ci && npm test '))
    .map(run)
    .at(-1);
  const [, shown] = /^```text output head\n([^`]*)```$/m.exec(beforeFix);
  assert.ok(failure.startsWith(shown), "the example's output differs from the README's");
}

try {
  execFileSync('git', ['clone', '--quiet', '-c', 'advice.detachedHead=false', root, clone]);
  run('node --version && npm --version');
  follow(readFileSync(path.join(clone, 'README.md'), 'utf8'));
} finally {
  if (kept === undefined) rmSync(place, { recursive: true, force: true });
}
