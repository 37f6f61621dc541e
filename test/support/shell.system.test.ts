/** Proves that printed commands are quoted correctly for a shell, and use the shortest path. */
import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { program } from '../../packages/seedraft/src/cli/program.ts';
import { shellWord, shownPath } from '../../packages/support/src/shell.ts';

const TOP = fileURLToPath(new URL('../..', import.meta.url));

test('a shell parses quoted arguments back unchanged', () => {
  const words = [
    'plain/a-b_1.0',
    'two words',
    "it's",
    '$HOME',
    '`x`',
    '"',
    'a\\b',
    '*',
    '~',
    '#',
    '',
    'ä\n!',
    'ends\n\n',
    'x\n::error::y\n',
    '##[error]x',
    ' ::x',
    "-%s\\n it's \u00077\u009b$HOME`x`",
  ];
  const script = `for word in ${words.map(shellWord).join(' ')}; do printf '%s\\0' "$word"; done`;
  const read = execFileSync('sh', ['-c', script], { encoding: 'utf8' });
  expect(read.split('\0').slice(0, -1)).toEqual(words);
  const shown = words.flatMap((word) => shellWord(word).split('\n'));
  expect(shown.filter((line) => /^\s*::|##\[|\p{Cc}/u.test(line))).toEqual([]);
  expect(shellWord('runs/calm-seed-1')).toBe('runs/calm-seed-1');
});

test.each([
  ['npm', 'package-lock.json', 'npx seedraft'],
  ['pnpm, whose command is a script', 'pnpm-lock.yaml', 'pnpm exec seedraft'],
  ['yarn', 'yarn.lock', 'yarn seedraft'],
])('a line to paste under %s', (_, lockfile, command) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-shell-'));
  const commands = path.join(folder, 'node_modules/.bin');
  mkdirSync(commands, { recursive: true });
  symlinkSync(TOP, path.join(folder, 'node_modules/seedraft'));
  writeFileSync(path.join(commands, 'seedraft'), '#!/bin/sh\nexec node "$basedir/..." "$@"\n');
  writeFileSync(path.join(folder, lockfile), '');
  const shell = path.join(TOP, 'packages/support/dist/shell.js');
  const script = `import { commandLine, withLocalCommands } from ${JSON.stringify(shell)};
    console.log(commandLine('run', 'calm') + withLocalCommands(': see \`npx seedraft status\`'));`;
  const words = ['--input-type=module', '-e', script];
  const output = execFileSync(process.execPath, words, { cwd: folder, encoding: 'utf8' });
  rmSync(folder, { recursive: true });
  expect(output).toBe(`${command} run calm: see \`${command} status\`\n`);
});

/**
 * Members and clients write `npx seedraft status`, since they do not know how they were installed.
 * The command line prints the form that works here.
 */
test('every message names a command so that it can be pasted', async () => {
  const commands = (await program(undefined)).commands.map((command) => command.name()).join('|');
  const unusable = new RegExp(
    `.*(?<!npx )\\bseedraft (?!backup(?:'|\\\\n))(?:${commands})\\b.*`,
    'g',
  );
  const ownForm = /.*npx seedraft.*/g;
  const found = sources().flatMap((file) => {
    const code = readFileSync(path.join(TOP, file), 'utf8').replaceAll(COMMENTS, '');
    const isCommand = /^packages\/(support|server|testbed|chaos|seedraft)\//.test(file);
    const lines = [...(code.match(unusable) ?? []), ...((isCommand && code.match(ownForm)) || [])];
    return lines.map((line) => `${file}: ${line.trim()}`);
  });
  expect(found).toEqual([]);
});

const COMMENTS = /\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm;
/** These write for another place: a CI service, a checkout, and the two functions themselves. */
const ELSEWHERE = [
  'init/pipelines.ts',
  'run-folder/read.ts',
  'support/src/shell.ts',
  'raftify-config.ts',
];

function sources() {
  return ['packages', 'sim/src']
    .flatMap((folder) =>
      readdirSync(path.join(TOP, folder), { recursive: true, encoding: 'utf8' }).map(
        (file) => `${folder}/${file}`,
      ),
    )
    .filter((file) => /^[^.]*\/src\/[^.]*\.tsx?$/.test(file))
    .filter((file) => !ELSEWHERE.some((end) => file.endsWith(end)));
}

describe('a path', () => {
  test.each([
    ['/home/me/runs/a', 'runs/a'],
    ['runs/a', 'runs/a'],
    ['/home/me', '.'],
    ['/home/you/a', '/home/you/a'],
    ['../you/a', '/home/you/a'],
    ['..runs/a', '..runs/a'],
    ['-runs/a', './-runs/a'],
  ])('%s', (file, shown) => {
    expect(shownPath(file, '/home/me')).toBe(shown);
  });
});
