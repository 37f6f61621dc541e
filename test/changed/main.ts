/** `npm run test:changed` runs the tests that a change most likely breaks. See test/README.md. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { measureUnit } from '../../scripts/costs.mjs';
import { readFailures } from '../../scripts/failures.mjs';
import { allTestFiles, type TestFile } from '../mutants/change/test-files.ts';
import { ROOT } from '../mutants/root.ts';
import { positive, runCommand } from '../tools/developer-command.ts';
import { type Change, readChange } from './change.ts';
import { costOf, rankTests } from './ranking.ts';
import { type Runner, runRounds, totalCost } from './rounds.ts';

const USAGE = `npm run test:changed -- [options]

  --since COMMIT  test all changes since this commit or branch (default: those that are not
                  committed, or else the last commit)
  --minutes N     the time for the tests (default 5)
  --list          list the tests, and run none`;

/** Tests also wait, and a round ends with some idle cores. */
const BUSY_SHARE = 0.8;
/** A round that takes this many times the whole time hangs. */
const HANG_FACTOR = 6;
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

type Timing = Pick<Runner, 'secondsLeft' | 'run'>;

function withVitest(seconds: number): Timing {
  return {
    secondsLeft: () => seconds - process.uptime(),
    async run(title, tests) {
      console.log(`\n${title}: ${filesIn(tests)}`);
      // The npm script has built everything.
      const env = { ...process.env, USE_BUILD: '1' };
      const timeout = HANG_FACTOR * seconds * 1000;
      const child = spawn(process.execPath, [...VITEST, ...namesOf(tests)], {
        cwd: ROOT,
        env,
        stdio: 'inherit',
        timeout,
      });
      process.once('exit', () => child.kill());
      const [code] = await once(child, 'exit');
      if (child.killed)
        console.log(`${title} was ended after ${timeout / 60_000} minutes: a test hangs.`);
      return code === 0 && !child.killed;
    },
  };
}

/** Prints the files, and counts the time that they should take. */
function onlyListing(seconds: number, costPerSecond: number): Timing {
  let left = seconds;
  return {
    secondsLeft: () => left,
    async run(title, tests) {
      console.log(`\n${title}, with the cost of each file:`);
      for (const test of tests) console.log(`${costOf(test).toFixed(1).padStart(6)}  ${test.name}`);
      left -= totalCost(tests) / costPerSecond;
      return true;
    },
  };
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
  const ranked = rankTests(ROOT, changeOf(values.since)).filter(
    ({ name }) => !lastFailures.has(name),
  );
  const others = all.length - failed.length - ranked.length;

  const cores = availableParallelism();
  const speed = BUSY_SHARE / (await measureUnit());
  const timing = values.list ? onlyListing(seconds, speed * cores) : withVitest(seconds);
  const { hasPassed, leftOut } =
    failed.length === 0 || (await timing.run('Failed last time', failed))
      ? await runRounds(ranked, { ...timing, cores, speed })
      : { hasPassed: false, leftOut: ranked };
  printLeftOut(leftOut, others, hasPassed ? 'for lack of time' : 'after the failure');
  if (values.list) return;

  const count = ranked.length - leftOut.length;
  if (!hasPassed) console.log('Tests have failed (above). The next run begins with them.');
  else if (ranked.length === 0) console.log('No test is related to the change.');
  else if (count === 0) console.log('No test of the change has run.');
  else console.log(`${count} of the ${filesIn(ranked)} of the change have run, and passed.`);
  if (!hasPassed || (count === 0 && ranked.length > 0)) process.exitCode = 1;
});
