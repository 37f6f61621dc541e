/** Proves that `npm run check` fails for a test that imports what does not exist. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { runProgram } from '../tools/command.ts';
import { temporaryFolder } from '../tools/members.ts';

const OPTIONS = {
  noEmit: true,
  allowImportingTsExtensions: true,
  module: 'preserve',
  lib: ['es5'],
};

function check(code, compilerOptions = OPTIONS) {
  const folder = temporaryFolder();
  const write = (name, text) => writeFileSync(path.join(folder, name), text);
  write('tsconfig.json', JSON.stringify({ compilerOptions }));
  write('setting.ts', 'const HIDDEN = 1; export const timeoutOf = () => HIDDEN;');
  write('some.test.ts', code);
  return runProgram(process.execPath, ['scripts/check-imports.mjs', folder], { cwd: ROOT });
}

test.each([
  ["import { GONE } from './setting.ts';", 'GONE'],
  ["import { TIMEOUT } from './setting.ts';", 'TIMEOUT'],
  ["import { HIDDEN } from './setting.ts';", 'HIDDEN'],
  ["import setting from './setting.ts';", 'no default export'],
  ["import { a } from './gone.ts';", './gone.ts'],
  ["import { GONE } from './setting.ts'; (", 'some.test.ts'],
])('%s fails', async (code, named) => {
  expect(await check(code)).toMatchObject({ code: 1, stderr: expect.stringContaining(named) });
});

test('a test without annotations passes, unless the compiler cannot read the project', async () => {
  const code = "import { timeoutOf } from './setting.ts'; export const f = (x) => timeoutOf(x);";
  expect(await check(code)).toMatchObject({ code: 0, stderr: '' });
  expect(await check(code, { ...OPTIONS, module: 'none such' })).toMatchObject({ code: 1 });
});
