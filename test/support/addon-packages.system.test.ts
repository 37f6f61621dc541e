/** Proves that packages which search for their addon load from bundles, in each usual layout. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { expect, test } from 'vitest';
import { bundleConfig } from '../../packages/support/src/bundle.ts';
import { runProgram } from '../tools/command.ts';
import { temporaryFolder } from '../tools/members.ts';

const require = createRequire(import.meta.url);
require('classic-level');
const ADDON = Object.keys(require.cache).find(
  (file) => file.includes('classic-level') && file.endsWith('.node'),
);

const FILES = {
  'node_modules/built/package.json': '{}',
  'node_modules/built/index.js':
    "module.exports = Object.fromEntries([['addon', require(['.', 'build/Release/a.node'].join('/'))]]);",
  'node_modules/built/build/Release/a.node': null,
  'node_modules/@scope/split/package.json':
    '{ "type": "module", "exports": { "import": "./main.js" }, "optionalDependencies": { "here": "1", "elsewhere": "1" } }',
  'node_modules/@scope/split/main.js':
    "import { createRequire } from 'node:module'; export default createRequire(import.meta.url)('here');",
  'node_modules/here/package.json': '{ "main": "a.node" }',
  'node_modules/here/a.node': null,
  'node_modules/plain/package.json': '{}',
  'node_modules/plain/index.js':
    "exports.inner = require('built').addon; exports.text = 'in the bundle';",
  'config.ts': `import { addon } from 'built'; import split from '@scope/split'; import plain from 'plain';
    console.log([addon, split, plain.inner].map((one) => typeof one.db_open).join());`,
};

test('they stay outside, also of a bundle that was saved with a run', async () => {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries(FILES)) {
    const file = path.join(folder, name);
    mkdirSync(path.dirname(file), { recursive: true });
    if (text === null) copyFileSync(ADDON, file);
    else writeFileSync(file, text);
  }
  const bundle = await bundleConfig(path.join(folder, 'config.ts'));
  expect(bundle.text).toContain('in the bundle');
  expect(bundle.text).not.toContain(folder);
  writeFileSync(path.join(folder, 'saved.mjs'), bundle.text);
  const saved = await bundleConfig(path.join(folder, 'saved.mjs'));

  for (const { module } of [bundle, saved]) {
    const { stdout, stderr } = await runProgram(process.execPath, [module]);
    expect(stdout + stderr).toBe('function,function,function\n');
  }
});
