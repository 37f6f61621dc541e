/**
 * Proves that the script of `seedraft completion`, run in bash, offers the right words at each
 * position.
 */
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { runInProcess } from '../../tools/in-process.ts';

const { stdout: script } = await runInProcess({}, 'completion', 'bash');

test.each([
  [['fu'], 'fuzz'],
  [['kv', ''], 'get put delete cas incr expire scan watch --help'],
  [['kv', 'get', 'a key', '--tok'], '--token'],
  [['run', 'calm', '--se'], '--seed'],
  [['--version', 'clu'], 'cluster'],
])('%j', (words, offered) => {
  const ask = `${script}
COMP_WORDS=(seedraft "$@"); COMP_CWORD=$#; _seedraft; echo "\${COMPREPLY[*]}"`;
  const output = execFileSync('bash', ['-c', ask, 'bash', ...words], { encoding: 'utf8' });
  expect(output).toBe(`${offered}\n`);
});
