/** Proves that a value is never taken for `--version`, which would end a command with success. */
import { expect, test } from 'vitest';
import { version } from '../../../packages/support/src/installation.ts';
import { runInProcess } from '../../tools/in-process.ts';

test.each([
  ['kv put key -Very', "unknown option '-Very'"],
  ['kv put key --version', "unknown option '--version'"],
  ['lock nightly node --version', "unknown option '--version'"],
  ['kv get --token -Vq3x', "missing required argument 'key'"],
])('%s reaches its command', async (line, message) => {
  expect(await runInProcess({}, ...line.split(' '))).toEqual({
    code: 64,
    stdout: '',
    stderr: expect.stringContaining(message),
  });
});

test.each(['--version', '-V', 'kv --version', 'kv put -V'])('%s prints it', async (line) => {
  const printed = await runInProcess({}, ...line.split(' '));
  expect(printed).toEqual({ code: 0, stdout: `${version()}\n`, stderr: '' });
});
