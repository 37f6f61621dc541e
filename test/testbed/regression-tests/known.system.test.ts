/**
 * Proves that a fuzzing campaign reports three bugs of one machine separately, also when it is
 * sharded, that it continues past bugs which the config lists as `known`, and that it saves each
 * failure as soon as it is found.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BIN } from '../../tools/command.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { shareSimulatorThread } from '../../tools/warm-thread.ts';
import { Project } from './project.ts';
import { bank, CRASHES } from './subjects.ts';

shareSimulatorThread();

const project = new Project();
afterAll(() => project.remove());

const MORE = `
    close: { input: name, run: ({ accounts }, id) => void accounts.delete(id) },
    audit: { input: name, run: function inspect({ accounts }, id) {
      if (accounts.get(id)?.balance > 0) throw Object.assign(new RangeError('too rich: ' + id), { code: 'E_RICH' });
    } },`;
const MOVE = { rule: 'MACHINE.invariant', invariant: 'money is kept', operation: 'move' };
const CLOSE = { ...MOVE, operation: 'close' };
const AUDIT = {
  rule: 'MACHINE.exception',
  error: 'RangeError',
  code: 'E_RICH',
  function: 'inspect',
  operation: 'audit',
};

function withKnown(folder: string, known: readonly object[], accounts = 'table()'): string {
  const entries = JSON.stringify(known.map((one) => ({ ...one, reason: 'next week' })));
  const config = bank(accounts, MORE).replace('{ machine }', `{ machine, known: ${entries} }`);
  return project.write(folder, {
    'seedraft.config.ts': config,
    'short.yaml': CRASHES,
    'search.yaml': 'name: search\nswarm: machine\nworkload: { rate: 100, for: 1s }\n',
  });
}

async function json(cwd: string, line: string) {
  const { code, stdout } = await runInProcess({ cwd }, ...line.split(' '), '--json');
  return { code, ...JSON.parse(stdout) };
}
const counts = (all) =>
  Object.fromEntries(all.map(({ identity, runs }) => [identity.operation, runs]));

describe('three bugs in one machine', () => {
  const SEEDS = 20;
  const cwd = withKnown('three', []);
  let whole;
  beforeAll(async () => {
    whole = await json(
      cwd,
      `fuzz short.yaml --seeds ${SEEDS} --results all.ndjson --junit all.xml --workers 1`,
    );
  });

  test('are reported as three findings, each with the right number of runs', () => {
    expect(whole.findings.map(({ identity }) => identity)).toEqual(
      expect.arrayContaining([MOVE, CLOSE, AUDIT]),
    );
    const named = (f) => whole.failures.filter(({ sentence }) => sentence.startsWith(f)).length;
    expect(counts(whole.findings)).toEqual({
      move: named('move'),
      close: named('close'),
      audit: named('audit'),
    });
    expect(whole.verdict).toMatch(/with 3 findings$/);
    const inJunit = project
      .read('three/all.xml')
      .match(/name="seed \d+: MACHINE.invariant .* in close"/g);
    expect(inJunit).toHaveLength(named('close'));
  });

  test('have the same counts when four shards are merged', async () => {
    for (const shard of [1, 2, 3, 4])
      await json(
        cwd,
        `fuzz short.yaml --seeds ${SEEDS} --shard ${shard}/4 --results ${shard}.ndjson --workers 1`,
      );
    const merged = await json(cwd, 'corpus merge 4.ndjson 2.ndjson 1.ndjson 3.ndjson');
    expect(counts(merged.findings)).toEqual(counts(whole.findings));
  });

  test('each keep their identity when they are shrunk', async () => {
    for (const { identity, replay } of whole.findings) {
      const shrunk = await json(cwd, `shrink ${replay.split(' ').at(-1)}`);
      const again = await json(cwd, `replay ${shrunk.folder}`);
      expect([again.identity, again.calls.length <= 5]).toEqual([identity, true]);
    }
  });

  test('can all be listed as known, and the verdict then counts their runs', async () => {
    const cwd = withKnown('all', [MOVE, CLOSE, AUDIT, { invariant: 'no debt' }]);
    await json(cwd, `fuzz short.yaml --seeds ${SEEDS} --results all.ndjson --workers 1`);
    const merged = await json(cwd, 'corpus merge all.ndjson --junit all.xml');
    // A run that goes on after a known invariant may meet another of the bugs.
    for (const [name, runs] of Object.entries(counts(whole.findings)))
      expect(counts(merged.known)[name]).toBeGreaterThanOrEqual(runs);
    expect(merged).toMatchObject({
      code: 0,
      failed: 0,
      knownRuns: whole.failed,
      passed: whole.passed,
    });
    expect(project.read('all/all.xml')).toMatch(
      /name="known: .* in move">\s*<skipped message=".*next week"/,
    );

    const { stdout } = await runInProcess({ cwd }, 'corpus', 'merge', 'all.ndjson');
    expect(stdout).toContain(`PASS only known findings, in ${whole.failed} runs`);
    expect(stdout).toContain('note: the known finding "no debt" did not occur');
    // Only a finding with which a run has ended has an example.
    const [, operation, example] =
      /in (\w+), in \d+ runs?: next week\n.* (run short.yaml --seed \d+)/.exec(stdout);
    expect(await json(cwd, example)).toMatchObject({
      code: 10,
      identity: [MOVE, CLOSE, AUDIT].find((one) => one.operation === operation),
      warnings: [expect.stringContaining(`in ${operation} is a known finding: next week`)],
    });
  });
});

test.each([
  ['a search', 'table()', 'search.yaml --seeds 1'],
  ['a machine without tables', 'new Map()', 'short.yaml --seeds 40'],
])(
  '%s finds the third bug once the first two are listed as known',
  async (name, accounts, words) => {
    const known = [];
    const fuzz = () =>
      runInProcess(
        { cwd: withKnown(name, known, accounts) },
        'fuzz',
        ...words.split(' '),
        '--workers=1',
      );
    for (let round = 0; round < 3; round += 1) {
      const { code, stdout } = await fuzz();
      expect(code).toBe(10);
      const [, how, entry] = /^Set aside: +(.*?): (.*)$/m.exec(stdout);
      expect(how).toBe(round === 0 ? 'known' : 'add to known');
      known.push(...[new Function(`return ${entry}`)()].flat());
    }
    expect(known.map(({ operation }) => operation).sort()).toEqual(['audit', 'close', 'move']);
    expect(await fuzz()).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('PASS only known findings'),
    });
  },
);

test('the verdict mentions expected violations instead of claiming none occurred', async () => {
  const cwd = withKnown('expected', []);
  project.write('expected', { 'expected.yaml': `${CRASHES}expect: violation MACHINE\n` });
  expect(await json(cwd, 'fuzz expected.yaml --seeds 2 --workers 1')).toMatchObject({
    code: 0,
    verdict: 'only expected violations, in 2 runs',
  });
});

test('under vitest, a seed that ends at a known finding is skipped, and fast-check passes', async () => {
  withKnown('tested', [{ invariant: 'money is kept' }, { error: 'RangeError' }]);
  project.write('tested', {
    'known.test.ts': `import * as fc from 'fast-check';
import { machineCommands, runCommands } from 'seedraft/fast-check';
import { testScenario } from 'seedraft/vitest';
import { expect, test } from 'vitest';
import config from './seedraft.config.ts';
testScenario('tested/short.yaml', { config, seeds: 1 });
const holds = (config) => fc.assert(fc.property(machineCommands(), (all) => void runCommands(config, all)), { seed: 1, numRuns: 300, endOnFailure: true }).then(() => true, () => false);
test('commands', async () => expect([await holds(config), await holds(config.machine)]).toEqual([true, false]), 400_000);`,
  });
  const { files } = await project.vitest('tested');
  expect(files['known.test.ts']).toEqual({ statuses: ['skipped', 'passed'], message: '' });
});

test('a campaign that is killed as soon as it has named two findings has saved both', async () => {
  const cwd = withKnown('killed', []);
  const words = [BIN, 'fuzz', 'short.yaml', '--for', '10m', '--workers', '1'];
  const child = spawn(process.execPath, words, { cwd, stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = once(child, 'close');
  let text = '';
  child.stderr.on('data', (chunk) => {
    text += chunk;
    if (text.match(/ failed \(/g)?.length >= 2) child.kill('SIGKILL');
  });
  expect(await closed).toEqual([null, 'SIGKILL']);

  const seeds = [...text.matchAll(/seed (\d+) failed \(/g)].map(([, seed]) => seed);
  expect(text).toMatch(new RegExp(`Saved: .* replay runs/crashes-seed-${seeds[0]}`));
  for (const seed of seeds) {
    const { code, stdout } = await runInProcess({ cwd }, 'replay', `runs/crashes-seed-${seed}`);
    expect([code, stdout]).toEqual([10, expect.stringContaining('replayed: hash')]);
  }
});
