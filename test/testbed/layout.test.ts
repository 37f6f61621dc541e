/** Proves: text fits the terminal without losing a character, and commands can still be copied. */
import { execFileSync } from 'node:child_process';
import { stripVTControlCharacters } from 'node:util';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { sanitize } from '../../packages/support/src/escape.ts';
import { commandLine } from '../../packages/support/src/shell.ts';
import { widthOf, withCode, wrap } from '../../packages/testbed/src/reporters/layout.ts';
import { table } from '../../packages/testbed/src/reporters/table.ts';
import { property } from '../tools/property.ts';

const parts = fc.array(
  fc.constantFrom('word', ' ', ',', '/', 'x'.repeat(70), '漢字', 'a::b', '\n'),
);
const widest = (text: string): number => Math.max(...text.split('\n').map(widthOf));

property([parts, fc.integer({ min: 30, max: 120 })])('any text fits', (some, width) => {
  const text = sanitize(some.join(''));
  const wrapped = wrap(text, width);
  expect(widest(wrapped)).toBeLessThanOrEqual(width);
  expect(wrapped.replaceAll(/\s/g, '')).toBe(text.replaceAll(/\s/g, ''));
  expect(wrapped).not.toMatch(/^\s*::/m);
});

test('code loses its backticks, unless a runner would then obey it', () => {
  expect(withCode('`take()` failed')).not.toContain('`');
  expect(withCode('`::error::x` failed')).toBe('`::error::x` failed');
});

test("the backticks of a user's values and messages stay", () => {
  expect(withCode('`add()` wrote "a `b` c"')).toMatch(/^[^`]+ wrote "a `b` c"$/);
  expect(withCode('add() threw: no `id`', 'add() threw: no `id`.')).toContain('`id`');
});

test.each([
  ['a coloured label', '\x1b[1mReplay it:\x1b[22m  COMMAND'],
  ['a question', '\x1b[1mFixed it?\x1b[22m   COMMAND'],
  ['a coloured line', '\x1b[31m  COMMAND\x1b[39m'],
  ['backticks', 'The folder is old, so run `COMMAND`, and then look at it again.'],
  ['parentheses', 'Write one (COMMAND), or name it with --config.'],
])('a command with %s can be pasted at any width', (_, line) => {
  const command = commandLine('replay', `runs/${'long-'.repeat(9)}`, '--config', 'a, b/c.ts');
  for (let width = 30; width < 200; width += 1) {
    const wrapped = stripVTControlCharacters(wrap(line.replace('COMMAND', command), width));
    expect(wrapped.replaceAll(/\\\n */g, '')).toContain(command);
  }
});

test('words are not broken', () => {
  expect(wrap('  the quick brown fox jumps over the dog', 30)).toBe(
    '  the quick brown fox jumps\n    over the dog',
  );
});

test('a wrapped command has the same words for a shell', () => {
  const command = commandLine(
    'run',
    "my own 'scenario'.yaml",
    '--seed',
    '17',
    '--config',
    'a b.ts',
  );
  const [label, ...lines] = wrap(`Replay it:  ${command}`, 40).split('\n');
  const wordsOf = (line: string): string =>
    execFileSync('sh', ['-c', `printf '[%s]' ${line}`]).toString();
  expect([label, lines.length > 1]).toEqual(['Replay it:', true]);
  expect(wordsOf(lines.join('\n'))).toBe(wordsOf(command));
});

test('a table that is too wide continues below, with its first column', () => {
  const head = ['id', 'name', 'role', 'state', 'version', 'address'];
  const row = ['1', 'member-one', 'follower', '0123456789abcdef', '0.3.0', '127.0.0.1:7400'];
  expect(table(head, [row], 100).split('\n')).toHaveLength(2);
  const narrow = table(head, [row], 45);
  expect(widest(narrow)).toBeLessThanOrEqual(45);
  expect(narrow).toMatch(/^1 +0\.3\.0 +127\.0\.0\.1:7400$/m);
});
