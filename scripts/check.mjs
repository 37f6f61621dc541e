#!/usr/bin/env node
// `npm run check [-- [--except] WORD...]` runs the steps below. Words select the steps whose names
// contain one of them, and --except skips those steps instead. The script changes no source file,
// continues after a failure, and fails if any step failed.
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { DEV_TOOLS_BIN } from './dev-tools.mjs';

const code = ['packages', 'sim', 'test'];
/**
 * The type-aware lint skips .js files. They are services under test, which are written as
 * carelessly as real ones.
 */
const typed = ['--type-aware', '--ignore-pattern=*.js', ...code];
const vitest = ['vitest', 'run', '-c', '.config/vitest.config.ts', '--project'];

/** Each step has its name and its command. */
const STEPS = [
  ['format and lint', 'biome', 'check', '--error-on-warnings', '.'],
  ['types', 'node', 'scripts/build.mjs'],
  ['imported names', 'node', 'scripts/check-imports.mjs'],
  ['typed rules', 'oxlint', '-c', '.config/oxlint.json', ...typed],
  ['boundaries', 'depcruise', '-c', '.config/dependency-cruiser.mjs', 'packages', 'sim'],
  ['dead code', 'knip', '-c', '.config/knip.json', '-t', '.config/tsconfig.node.json'],
  ["bookkeeping of planted bugs, tags and the README's output", ...vitest, 'bookkeeping'],
  ['tests', ...vitest, 'quick'],
];

const words = process.argv.slice(2).filter((word) => word !== '--except');
const skipsNamed = words.length === 0 || process.argv.includes('--except');
const unknown = words.find((word) => !STEPS.some(([name]) => name.includes(word)));
if (unknown !== undefined) {
  const names = STEPS.map(([name]) => `\n  ${name}`).join('');
  console.error(
    `No step has "${unknown}" in its name. Use a word from one of these names:${names}`,
  );
  process.exit(64);
}

const env = { ...process.env, PATH: `${DEV_TOOLS_BIN}${path.delimiter}${process.env.PATH}` };
const failed = [];
for (const [name, command, ...args] of STEPS) {
  if (words.some((word) => name.includes(word)) === skipsNamed) continue;
  const began = performance.now();
  const { status } = spawnSync(command, args, { env, stdio: 'inherit' });
  const seconds = ((performance.now() - began) / 1000).toFixed(1);
  console.log(`${status === 0 ? 'ok  ' : 'FAIL'} ${name} (${seconds} s)`);
  if (status !== 0) failed.push(name);
}

if (failed.length > 0) {
  console.error(`check failed: ${failed.join(', ')}. \`npm run fix\` repairs formatting.`);
  process.exit(1);
}
