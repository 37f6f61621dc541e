#!/usr/bin/env node
// `node check-imports.mjs [TSCONFIG]` fails if a test imports a name or a file that does not exist.
// Vitest makes such a name `undefined`, with which a test can pass and prove nothing. Tests have no
// annotations, so the compiler's other complaints do not count.
import { spawnSync } from 'node:child_process';
import path from 'node:path';

/** No default export, no such name (five wordings), and no such module. */
const BAD_IMPORT = /: error TS(1192|2613|2305|2459|2460|2614|2724|2307):/;
/** The compiler could not read the project, and so has checked nothing. */
const BAD_PROJECT = /^error |\.json\(\d+,\d+\): error |: error TS(1\d{3}|6305):/;

const root = path.join(import.meta.dirname, '..');
const project = process.argv[2] ?? path.join(root, 'test/tsconfig.json');
const tsc = path.join(root, 'node_modules/@typescript/native/bin/tsc');
const { stdout, stderr, status } = spawnSync(
  process.execPath,
  [tsc, '-p', project, '--pretty', 'false'],
  {
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  },
);

const errors = stdout.split('\n').filter((line) => BAD_IMPORT.test(line) || BAD_PROJECT.test(line));
if (status !== 0 && stdout === '') errors.push(`tsc has failed: ${stderr}`);
for (const line of errors) console.error(line);
process.exitCode = errors.length === 0 ? 0 : 1;
