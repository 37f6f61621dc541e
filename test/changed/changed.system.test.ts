/** Proves that `npm run test:changed` reads a change, and picks the tests that it may break. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { FailureReporter } from '../../.config/vitest.failures.ts';
import { readFailures } from '../../scripts/failures.mjs';
import { temporaryFolder } from '../tools/members.ts';
import { readChange } from './change.ts';
import { rankTests } from './ranking.ts';
import { runRounds, totalCost } from './rounds.ts';

const COSTS = { 'test/core/slow.sim.test.ts': 100 };
const FILES = {
  'package.json': '{ "imports": {} }',
  'test/costs.json': JSON.stringify(COSTS),
  'packages/core/src/index.ts':
    "export { vote } from './vote.ts';\nexport { log } from './log.ts';",
  'packages/core/src/vote.ts': "export const vote = 'a member may vote only once in a term';",
  'packages/core/src/log.ts': 'export const log = 1;',
  'test/core/importing.sim.test.ts': "import { vote } from '../../packages/core/src/index.ts';",
  'test/core/other.sim.test.ts': "import { log } from '../../packages/core/src/index.ts';",
  'test/core/slow.sim.test.ts': '',
  'test/core/list.bookkeeping.test.ts': '',
  'test/server/quoting.system.test.ts': "expect(output).toContain('vote only once in');",
  'test/server/unrelated.system.test.ts': '',
  'test/docs/links.system.test.ts': '',
  'test/soak/real.smoke.test.ts': '',
  'test/soak/month/main.ts': '',
  'test/ci/packing.ci.test.ts': '',
  'README.md': '',
};

function checkout() {
  const root = temporaryFolder();
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  const git = (...args) =>
    execFileSync('git', [...identity, ...args], { cwd: root, stdio: 'pipe' });
  const write = (files) => {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(path.join(root, name, '..'), { recursive: true });
      writeFileSync(path.join(root, name), `${text}\n`);
    }
  };
  // A commit of many files relates none of them.
  write({
    ...FILES,
    ...Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`many/${at}`, ''])),
  });
  git('init');
  const commit = () => git('add', '-A') && git('commit', '-m', 'a step');
  commit();
  const ranked = (since = 'HEAD') =>
    rankTests(root, readChange(root, since)).map(({ name }) => name);
  return { root, write, commit, ranked };
}

test('a test that quotes a lost message comes first, and then one that imports the module', () => {
  const { write, ranked } = checkout();
  expect(ranked()).toEqual([]);
  write({ 'packages/core/src/vote.ts': "export const vote = 'a member may vote twice';" });
  expect(ranked()).toEqual([
    'test/server/quoting.system.test.ts',
    'test/core/importing.sim.test.ts',
    'test/core/other.sim.test.ts',
    'test/core/slow.sim.test.ts',
  ]);
});

test('a test that was once committed with the file counts, wherever it is', () => {
  const { write, commit, ranked } = checkout();
  write({ 'packages/core/src/log.ts': '2', 'test/server/unrelated.system.test.ts': '2' });
  commit();
  write({ 'packages/core/src/log.ts': '3' });
  expect(ranked()).toContain('test/server/unrelated.system.test.ts');
});

test.each([
  ['README.md', 'test/docs/links.system.test.ts'],
  ['test/soak/month/main.ts', 'test/soak/real.smoke.test.ts'],
  ['test/ci/packing.ci.test.ts', 'test/ci/packing.ci.test.ts'],
  ['test/kv/a new one ü.test.ts', 'test/kv/a new one ü.test.ts'],
])('a change of %s selects %s, also once it is committed', (file, selected) => {
  const { write, commit, ranked } = checkout();
  write({ [file]: 'changed' });
  expect(ranked()).toEqual([selected]);
  commit();
  expect(ranked('HEAD~1')).toEqual([selected]);
});

test('a removed module selects the tests of its package, and a removed test is not selected', () => {
  const { root, ranked } = checkout();
  rmSync(path.join(root, 'packages/core/src/vote.ts'));
  rmSync(path.join(root, 'test/core/slow.sim.test.ts'));
  expect(ranked()).toContain('test/core/importing.sim.test.ts');
  expect(ranked()).not.toContain('test/core/slow.sim.test.ts');
});

/** One core has 100 seconds, and each cost is a second, unless the host is `slowness` times slower. */
async function roundsOf(tests, { slowness = 1, failing } = {}) {
  const ranked = tests.map(([name, cost, isEdited]) => ({ name, seconds: cost - 0.3, isEdited }));
  const rounds = [];
  let left = 100;
  const run = async (_, files) => {
    rounds.push(files.map(({ name }) => name).join(''));
    left -= slowness * totalCost(files);
    return !rounds.at(-1).includes(failing);
  };
  const { hasPassed, leftOut } = await runRounds(ranked, {
    cores: 1,
    speed: 1,
    secondsLeft: () => left,
    run,
  });
  return { rounds, hasPassed, leftOut: leftOut.map(({ name }) => name).join('') };
}

test('rounds end with the time or a failure, and take less on a busy host', async () => {
  const tests = [...'abcdefghijkl'].map((name) => [name, 11]);
  expect(await roundsOf(tests)).toEqual({
    rounds: ['ab', 'cdef', 'ghij'],
    hasPassed: true,
    leftOut: 'kl',
  });
  expect(await roundsOf(tests, { slowness: 2 })).toMatchObject({ rounds: ['ab', 'cd'] });
  expect(await roundsOf(tests, { failing: 'c' })).toEqual({
    rounds: ['ab', 'cdef'],
    hasPassed: false,
    leftOut: 'ghijkl',
  });
});

test('a file that takes longer than all the time runs only if it was edited', async () => {
  expect(
    await roundsOf([
      ['a', 200],
      ['b', 1],
    ]),
  ).toMatchObject({ rounds: ['b'], leftOut: 'a' });
  expect(
    await roundsOf([
      ['a', 200, true],
      ['b', 1],
    ]),
  ).toMatchObject({ rounds: ['a'], leftOut: 'b' });
});

test('a file counts as failed until all of it has passed', () => {
  const root = temporaryFolder();
  const run = (states, testNamePattern) => {
    const reporter = new FailureReporter();
    reporter.onInit({ config: { root, testNamePattern } });
    const children = { allSuites: () => [], allTests: () => [] };
    reporter.onTestRunEnd(
      Object.entries(states).map(([relativeModuleId, state]) => ({
        relativeModuleId,
        state: () => state,
        errors: () => [],
        children,
      })),
    );
    return readFailures(root);
  };
  expect(run({ a: 'failed', b: 'failed', c: 'passed' })).toEqual(['a', 'b']);
  expect(run({ a: 'passed' }, /one case/)).toEqual(['a', 'b']);
  expect(run({ a: 'passed', b: 'pending' })).toEqual(['b']);
});
