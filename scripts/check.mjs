#!/usr/bin/env node
// `npm run check [-- WORD...]` runs every step below, or those whose name has one of the words. It
// changes no source file, goes on after a failure, and fails if any step failed.
import { spawnSync } from 'node:child_process';
import { STATIC_CHECKS } from './static-checks.mjs';

const vitest = ['vitest', 'run', '-c', '.config/vitest.config.ts', '--project'];
const steps = [
  ...STATIC_CHECKS,
  ['bookkeeping of planted bugs and tags', ...vitest, 'bookkeeping'],
  ['tests', ...vitest, 'quick'],
];

const only = process.argv.slice(2);
const failed = [];
for (const [name, command, ...args] of steps) {
  if (only.length > 0 && !only.some((word) => name.includes(word))) continue;
  const began = performance.now();
  const { status } = spawnSync(command, args, { stdio: 'inherit' });
  const seconds = ((performance.now() - began) / 1000).toFixed(1);
  console.log(`${status === 0 ? 'ok  ' : 'FAIL'} ${name} (${seconds} s)`);
  if (status !== 0) failed.push(name);
}

if (failed.length > 0) {
  console.error(`check failed: ${failed.join(', ')}. \`npm run fix\` repairs formatting.`);
  process.exit(1);
}
