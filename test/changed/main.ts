/** `npm run test:changed` runs the tests that a change most likely breaks. See test/README.md. */
import { spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { measureUnit } from '../../scripts/costs.mjs';
import { readFailures } from '../../scripts/failures.mjs';
import { allTestFiles, type TestFile } from '../mutants/change/test-files.ts';
import { ROOT } from '../mutants/root.ts';
import { positive, runCommand } from '../tools/developer-command.ts';
import { type Change, readChange } from './change.ts';
import { costOf, rankTests, testsWithin } from './ranking.ts';

const USAGE = `npm run test:changed -- [options]

  --since COMMIT  test all changes since this commit or branch (default: those that are not
                  committed, or else the last commit)
  --minutes N     the time for the tests (default 5)
  --list          list the tests, and run none`;

/** Each round gets this share of the time that is left. The first is short, so that a likely failure shows soon. */
const ROUNDS = [0.2, 0.5, 1];
/** Tests also wait, and a round ends with some idle cores. */
const BUSY_SHARE = 0.8;
const SHOWN = 10;

const VITEST = [
  path.join(ROOT, 'node_modules/vitest/vitest.mjs'),
  'run',
  '-c',
  '.config/vitest.config.ts',
];

const namesOf = (tests: readonly TestFile[]): string[] => tests.map(({ name }) => name);
const filesIn = (tests: readonly TestFile[]): string =>
  `${tests.length} test file${tests.length === 1 ? '' : 's'}`;

function changeOf(since: string | undefined): Change {
  const change = readChange(ROOT, since ?? 'HEAD');
  if (since !== undefined || change.files.length > 0) return change;
  console.log('Everything is committed, so the change is the last commit.');
  return readChange(ROOT, 'HEAD~1');
}

function passes(title: string, tests: readonly TestFile[]): boolean {
  if (tests.length === 0) return true;
  console.log(`\n${title}: ${filesIn(tests)}`);
  // The npm script has built everything.
  const env = { ...process.env, USE_BUILD: '1' };
  return (
    spawnSync(process.execPath, [...VITEST, ...namesOf(tests)], {
      cwd: ROOT,
      env,
      stdio: 'inherit',
    }).status === 0
  );
}

function printLeftOut(related: readonly TestFile[], others: number, why: string): void {
  if (related.length > 0) {
    console.log(`\nLeft out ${why}: ${filesIn(related)} that the change may break. The first are:`);
    for (const name of namesOf(related.slice(0, SHOWN))) console.log(`  ${name}`);
    console.log('To run more of them: npm run test:changed -- --minutes 15');
  }
  console.log(`\nLeft out as unrelated to the change: ${others} test files. .ci/run runs them.`);
}

await runCommand(async () => {
  const { values } = parseArgs({
    options: {
      help: { type: 'boolean' },
      since: { type: 'string' },
      minutes: { type: 'string', default: '5' },
      list: { type: 'boolean' },
    },
  });
  if (values.help) return console.log(USAGE);
  const seconds = 60 * positive('minutes', values.minutes);

  const all = allTestFiles(ROOT);
  const lastFailures = new Set<string>(readFailures(ROOT));
  const failed = all.filter(({ name }) => lastFailures.has(name));
  let waiting = rankTests(ROOT, changeOf(values.since)).filter(
    ({ name }) => !lastFailures.has(name),
  );
  const others = all.length - failed.length - waiting.length;

  const cores = availableParallelism();
  /** The cost that a core gets through in a second. */
  let speed = BUSY_SHARE / (await measureUnit());
  /** Takes the tests that should end within `time` seconds out of those that wait. */
  function take(time: number): TestFile[] {
    const taken = new Set(testsWithin(waiting, time * speed * cores, time * speed));
    waiting = waiting.filter((test) => !taken.has(test));
    return [...taken];
  }

  if (values.list) {
    console.log('  cost  test file');
    for (const test of [...failed, ...take(seconds)])
      console.log(`${costOf(test).toFixed(1).padStart(6)}  ${test.name}`);
    return printLeftOut(waiting, others, 'for lack of time');
  }

  let hasPassed = passes('Failed last time', failed);
  for (const [at, share] of ROUNDS.entries()) {
    if (!hasPassed) break;
    const began = process.uptime();
    const time = share * (seconds - began);
    const tests = take(time);
    hasPassed = passes(`Round ${at + 1}`, tests);
    // Other programs may be using the cores too.
    const took = process.uptime() - began;
    if (took > time && tests.length > 0) speed *= time / took;
  }
  printLeftOut(waiting, others, hasPassed ? 'for lack of time' : 'after the failure');
  console.log(
    hasPassed
      ? 'All tests that ran have passed.'
      : 'Tests have failed (above). The next run begins with them.',
  );
  if (!hasPassed) process.exitCode = 1;
});
