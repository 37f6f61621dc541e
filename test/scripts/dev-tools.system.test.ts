/** Proves that .config/dev-tools is installed only once, and that commands stop if that fails. */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { runProgram } from '../tools/command.ts';
import { temporaryFolder } from '../tools/members.ts';

/** This npm counts its calls, installs one package, and exits with the code in NPM_EXIT. */
const NPM = `#!/bin/sh
printf x >>../../calls
rm -rf node_modules && mkdir -p node_modules/@some/tool
echo 'console.log("loaded")' >node_modules/@some/tool/index.js
echo '{ "packages": { "node_modules/@some/tool": {} } }' >node_modules/.package-lock.json
echo added 1 package
exit $NPM_EXIT`;

function checkout() {
  const cwd = temporaryFolder();
  const write = (name, text) => {
    mkdirSync(path.join(cwd, name, '..'), { recursive: true });
    writeFileSync(path.join(cwd, name), text, { mode: 0o755 });
  };
  for (const script of ['scripts/dev-tools.mjs', 'scripts/check.mjs'])
    cpSync(path.join(ROOT, script), path.join(cwd, script));
  write('bin/npm', NPM);
  write('.config/dev-tools/package.json', '{ "devDependencies": { "@some/tool": "1.0.0" } }');
  write('.config/dev-tools/package-lock.json', '{}');
  write('use.mjs', "import './scripts/dev-tools.mjs'; await import('@some/tool/index.js');");
  const PATH = `${cwd}/bin:${process.env.PATH}`;
  return {
    cwd,
    write,
    node: (args, NPM_EXIT = '0') =>
      runProgram(process.execPath, args, { cwd, env: { PATH, NPM_EXIT } }),
    installations: () => readFileSync(path.join(cwd, 'calls'), 'utf8').length,
  };
}

test('the tools outlive an npm ci, and are installed again for another lock file or a lost package', async () => {
  const { cwd, write, node, installations } = checkout();
  expect(await node(['use.mjs'])).toMatchObject({ code: 0, stdout: 'loaded\n' });
  rmSync(path.join(cwd, 'node_modules'), { recursive: true });
  expect(await node(['use.mjs'])).toMatchObject({ code: 0, stdout: 'loaded\n', stderr: '' });
  expect(installations()).toBe(1);

  write('.config/dev-tools/package-lock.json', '{ "version": "2" }');
  expect(await node(['use.mjs'])).toMatchObject({ code: 0, stdout: 'loaded\n' });
  expect(installations()).toBe(2);

  rmSync(path.join(cwd, '.config/dev-tools/node_modules/@some/tool'), { recursive: true });
  expect(await node(['use.mjs'])).toMatchObject({ code: 0, stdout: 'loaded\n' });
});

test('a failed installation fails its command, and is repeated by the next', async () => {
  const { node, installations } = checkout();
  const stderr = expect.stringContaining('could not install');
  expect(await node(['use.mjs'], '1')).toMatchObject({ code: 1, stdout: '', stderr });
  expect((await node(['use.mjs'])).code).toBe(0);
  expect(installations()).toBe(2);
});

test('check runs the steps that it is asked for, and refuses a word that names none', async () => {
  const { write, node } = checkout();
  for (const tool of ['node', 'oxlint', 'depcruise', 'knip', 'vitest'])
    write(`bin/${tool}`, '#!/bin/sh\n');
  write('bin/biome', '#!/bin/sh\nexit 1');
  const check = async (...words) => {
    const { code, stdout } = await node(['scripts/check.mjs', ...words]);
    return [code, ...(stdout.match(/(?<=^.{5})\w+/gm) ?? [])].join(' ');
  };
  expect(await check()).toBe('1 format types imported typed boundaries dead bookkeeping tests');
  expect(await check('--except', 'tests')).toBe(
    '1 format types imported typed boundaries dead bookkeeping',
  );
  expect(await check('dead', 'tests')).toBe('0 dead tests');
  expect(await check('fromat')).toBe('64');
});
