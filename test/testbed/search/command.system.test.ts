/**
 * Proves, for the command line: a finding of the search has a run folder that every command reads,
 * and a test that runs; shards add up; and a handler in which the fuzzer dies is named.
 */

import { spawnSync } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../../mutants/root.ts';
import { runSeedraft } from '../../tools/command.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { temporaryFolder } from '../../tools/members.ts';
import { unguarded } from '../../tools/unguarded.ts';
import { shareSimulatorThread } from '../../tools/warm-thread.ts';

shareSimulatorThread();

/** Only the loader can give the search the constant. */
const machineWith = (statement) => `import { defineMachine, reject, table } from 'seedraft';
import * as z from 'zod';
const CODE = 'WINTER-50';
export default defineMachine({
  state: () => ({ used: table() }),
  commands: {
    redeem: {
      input: z.string().max(20),
      run({ used }, code, { emit }) {
        if (code !== CODE) return reject('UNKNOWN');
        ${statement};
        used.set(used.size, '<b>::error::');
        emit.mail();
      },
    },
  },
  effects: { mail: { idempotent: true, run() {} } },
  invariants: { once: ({ used }) => used.size < 2 },
});`;
const FIX = "if (used.size > 0) return reject('USED')";

function projectWith(statement) {
  const cwd = temporaryFolder();
  const write = (name, text) => writeFileSync(path.join(cwd, name), text);
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(cwd, 'node_modules'));
  write('package.json', '{ "type": "module" }');
  write('seedraft.config.mjs', machineWith(statement));
  write('brief.yaml', 'name: brief\nswarm: machine\nworkload: { for: 500ms, rate: 100 }');
  return {
    cwd,
    write,
    read: (name) => readFileSync(path.join(cwd, name), 'utf8'),
    seedraft: (line, env = {}) => runInProcess({ cwd, env }, ...line.split(' ')),
  };
}

test('a finding ends the campaign, replays, and prints a test that fails until the fix', async () => {
  const { cwd, write, read, seedraft } = projectWith('');
  const { code, stdout } = await seedraft('fuzz --seeds 1000 --workers 1 --junit out.xml', {
    COLUMNS: '40',
  });
  expect([code, stdout]).toEqual([
    10,
    expect.stringMatching(/2\. redeem\("WINTER-50"\).* in 1 run/s),
  ]);
  expect(read('out.xml')).toContain('\n  testMachine(config).replay((app) =&gt; {');

  const folder = 'runs/machine-seed-1-search';
  expect(JSON.parse(read(`${folder}/plan.json`)).calls).toEqual(
    [1, 2].map((seed) => ({ f: 'redeem', input: 'WINTER-50', seed })),
  );
  const replayed = JSON.parse((await seedraft(`replay ${folder} --json`)).stdout);
  expect(replayed).toMatchObject({ agrees: true, check: 'MACHINE.invariant' });
  expect(JSON.parse((await seedraft('run machine --seed 1+search --json')).stdout).hash).toBe(
    replayed.hash,
  );
  expect((await seedraft(`explain ${folder} --verbose`)).stdout).toContain('emits mail()');
  for (const format of ['ndjson', 'shiviz', 'edn'])
    expect(await seedraft(`explain ${folder} --format ${format}`)).toMatchObject({
      code: 10,
      stdout: expect.stringContaining('WINTER-50'),
    });
  expect((await seedraft(`shrink ${folder}`)).stdout).toContain('2 steps without a cluster');
  expect(read(`${folder}/shrunk/machine-MACHINE.test.ts.txt`)).toContain('testMachine(config)');
  expect((await seedraft(`run ${folder}/shrunk/scenario.yaml --seed 1`)).code).toBe(10);
  expect((await seedraft(`report ${folder}`)).code).toBe(0);

  write('kept.mjs', /^import .*^\}\);$/ms.exec(stdout)[0]);
  const runTest = () => spawnSync(process.execPath, ['kept.mjs'], { cwd, encoding: 'utf8' });
  expect(runTest()).toMatchObject({
    status: 1,
    stdout: expect.stringContaining('broke the invariant'),
  });
  write('seedraft.config.mjs', machineWith(FIX));
  expect(runTest().status).toBe(0);
});

test('the searches of shards add up, and a verdict says how far they got', async () => {
  const { seedraft } = projectWith(FIX);
  const whole = JSON.parse((await seedraft('fuzz brief.yaml --seeds 2 --workers 1 --json')).stdout);
  for (const n of [1, 2])
    await seedraft(`fuzz brief.yaml --seeds 2 --shard ${n}/2 --results ${n}.ndjson`);
  const { hash, search, handlers } = whole;
  expect(search.operations).toBeGreaterThan(500);
  expect(
    JSON.parse((await seedraft('corpus merge 1.ndjson 2.ndjson --json')).stdout),
  ).toMatchObject({ hash, search, handlers });
  expect((await seedraft('corpus merge 1.ndjson 2.ndjson')).stdout).toMatch(
    /^searched [\d,]+ operations .* up to 1 row\n1 of 1 command succeeded$/m,
  );
});

test("a campaign with a file of results ends at a search's finding too", async () => {
  const { seedraft } = projectWith('');
  await seedraft('fuzz brief.yaml --seeds 2 --workers 1 --results all.ndjson');
  const { failures } = JSON.parse((await seedraft('corpus merge all.ndjson --json')).stdout);
  expect(failures.map(({ seed }) => seed)).toEqual(['1+search']);
});

/** Ends the process as a fatal error of V8 does, after a while in the handler. */
const ABORT = `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5000);
  ${unguarded("process.kill(process.pid, 'SIGKILL')")}`;

test.each([
  ['its worker', unguarded('process.exit(3)'), /its worker died in the command redeem/],
  ['the process', ABORT, /seedraft has died in the command redeem/],
])('a handler that ends %s is named', async (_, statement, message) => {
  const { cwd } = projectWith(statement);
  const { code, stdout, stderr } = await runSeedraft(
    { cwd },
    'fuzz',
    '--seeds',
    '1',
    '--unit-timeout',
    '0',
  );
  expect(stdout + stderr).toMatch(message);
  expect([0, 70]).not.toContain(code);
});
