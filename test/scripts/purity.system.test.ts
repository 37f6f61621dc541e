/** Proves that the linter refuses, in pure code only, what could make two runs of a seed differ. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { runProgram } from '../tools/command.ts';
import { temporaryFolder } from '../tools/members.ts';

const GLOBALS = `Date performance Promise queueMicrotask setTimeout setInterval setImmediate crypto
  process console fetch WeakRef FinalizationRegistry`.split(/\s+/);
const MATH = 'random log log2 log10 log1p exp expm1 sin cos tan pow cbrt'.split(' ');
const LINES = [
  ...GLOBALS.map((name) => `use(${name});`),
  ...MATH.map((name) => `use(Math.${name});`),
  'export const { random } = Math;',
  'use(2 ** 0.5);',
  'for (const key in {}) use(key);',
  'await use();',
  'use(async () => {});',
  'use(async function named() {});',
  'use({ async method() {} });',
  'use(class { public async method() {} });',
  'export async function declared() {}',
  'export default async function () {}',
];
const PURE = [
  ...'basics core codec replica kv check wire store'
    .split(' ')
    .map((name) => `packages/${name}/src`),
  'packages/client/src/engine',
  'sim/src',
];
const IMPURE = ['packages/store/src/level', 'packages/client/src', 'packages/node/src'];

test('each banned line is an error in every pure folder, and in no other', async () => {
  const cwd = temporaryFolder();
  for (const file of ['.biome.json', '.gitignore', '.config/purity.grit'])
    cpSync(path.join(ROOT, file), path.join(cwd, file));
  for (const folder of [...PURE, ...IMPURE]) {
    mkdirSync(path.join(cwd, folder), { recursive: true });
    writeFileSync(path.join(cwd, folder, 'banned.ts'), LINES.join('\n'));
  }

  const biome = path.join(ROOT, 'node_modules/.bin/biome');
  const { stdout } = await runProgram(biome, ['lint', '--reporter=github'], { cwd });
  const errors = stdout.match(/^::error .*/gm).join('\n');
  const refusedIn = (folder) =>
    LINES.filter((_, at) => errors.includes(`${folder}/banned.ts,line=${at + 1},`));
  for (const folder of PURE) expect(refusedIn(folder), folder).toEqual(LINES);
  for (const folder of IMPURE) expect(refusedIn(folder), folder).toEqual([]);
});
