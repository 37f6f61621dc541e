/** Proves: options that change how Node loads modules are noticed. Bytecode would bypass them. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { hasLoader } from '../../packages/support/src/own-code.ts';

test.each([
  ['--import ./hooks.js', true],
  ['--import=./hooks.js', true],
  ['--loader ./hooks.js', true],
  ['--experimental-loader ./hooks.js', true],
  ['--no-warnings --conditions=source', true],
  ['-C source', true],
  ['--max-old-space-size=8192', false],
  ['--experimental-import-meta-resolve', false],
])('%s, in NODE_OPTIONS or on the command line', (options, expected) => {
  const { execArgv } = process;
  onTestFinished(() => {
    process.execArgv = execArgv;
    vi.unstubAllEnvs();
  });
  const given = (variable: string, words: string[]): boolean => {
    vi.stubEnv('NODE_OPTIONS', variable);
    process.execArgv = words;
    return hasLoader();
  };
  expect([given(options, []), given('', options.split(' '))]).toEqual([expected, expected]);
});
