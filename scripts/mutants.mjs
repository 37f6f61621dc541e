/**
 * `npm run mutants` compiles the repository and runs the program in test/mutants. `--plant` and
 * `--uproot` use the last build, so that a planted bug can be removed even if the tree does not
 * compile.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const args = process.argv.slice(2);
const has = (flag) => args.some((word) => word.split('=')[0] === flag);
const name = has('--since') ? 'change/main' : has('--generated') ? 'generated/main' : 'main';
const program = fileURLToPath(new URL(`../test/dist/mutants/${name}.js`, import.meta.url));
const byHand = has('--plant') || has('--uproot');

/** Runs Node and returns its exit code. */
const run = (...nodeArgs) =>
  spawnSync(process.execPath, nodeArgs, { cwd: root, stdio: 'inherit' }).status ?? 1;

const compiled = byHand && existsSync(program) ? 0 : run('scripts/build.mjs');
process.exitCode = compiled === 0 ? run(program, ...args) : compiled;
