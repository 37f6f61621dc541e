/**
 * For CI, after tests have failed: runs the failed files again, each alone, unless there are many.
 * Names the tests that then pass, since whatever fails on a busy machine needs a correction too.
 * Fails if a file fails again. Argument: the report of vitest's JSON reporter.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const MAX_FILES = 3;
const house = fileURLToPath(new URL('../..', import.meta.url));

/**
 * Empty if vitest did not come to run tests. A file is reported as failed also if no test of it is.
 */
const report = readFileSync(process.argv[2], 'utf8') || '{"testResults":[]}';
const failed = JSON.parse(report).testResults.filter(({ status }) => status === 'failed');
if (failed.length === 0 || failed.length > MAX_FILES) {
  console.error(`Tests failed in ${failed.length} files: none is run again.`);
  process.exit(1);
}

const vitest = ['node_modules/vitest/vitest.mjs', 'run', '-c', '.config/vitest.config.ts'];
const passesAlone = ({ name }) =>
  spawnSync(process.execPath, [...vitest, name], { cwd: house, stdio: 'inherit' }).status === 0;

const again = failed.filter((file) => !passesAlone(file));
for (const file of failed) {
  const isAgain = again.includes(file);
  console.error(
    `${path.relative(house, file.name)} ${isAgain ? 'FAILS AGAIN, alone' : 'FAILED BESIDE OTHER TESTS, and passes alone: correct it'}`,
  );
  const tests = file.assertionResults.filter(({ status }) => status === 'failed');
  for (const { fullName } of tests) console.error(`  ${fullName}`);
}
process.exitCode = again.length === 0 ? 0 : 1;
