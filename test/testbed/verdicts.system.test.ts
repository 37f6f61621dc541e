/**
 * Proves what the commands say about untested parts, the loading of a file, and an endless loop.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { assertPass, loadConfig, scenarioTests, simulate } from 'seedraft';
import { afterAll, expect, test } from 'vitest';
import { runInProcess } from '../tools/in-process.ts';
import { TempProject } from '../tools/temp-project.ts';
import { shareSimulatorThread } from '../tools/warm-thread.ts';

shareSimulatorThread();

const project = new TempProject('test/testbed/verdicts');
afterAll(() => project.remove());

async function seedraft(line: string) {
  const { code, stdout, stderr } = await runInProcess({ cwd: project.path }, ...line.split(' '));
  return { code, text: line.includes('--json') ? stdout : stdout + stderr };
}

test('run fails if no fault struck, and names what it did not test and what may differ between members', async () => {
  const { code, text } = await seedraft('run early --seed 1 --config untested.mjs');
  expect(code).toBe(14);
  expect(text).toContain('not tested: the fault crash at 1ms never struck: it had no target');
  expect(text).toContain('not tested: the command redeem was never accepted');
  expect(text).toMatch(/note: untested.mjs:3:\d+ uses process.env.RATE while the file loads/);
  expect(text).toMatch(/note: untested.mjs:\d+ uses \*\*/);
});

test.each([
  ['Date.now', 'Math.floor(Date.now() / 3e10)'],
  ['Temporal.Now.plainDateISO', "Temporal.Now.plainDateISO('UTC').year"],
])('a machine whose state takes %s from the time of loading is refused', async (name, year) => {
  writeFileSync(
    path.join(project.path, `${name}.mjs`),
    `import { defineMachine } from 'seedraft';
    const year = ${year};
    export default defineMachine({ state: () => ({ year }), commands: { read: () => year } });`,
  );
  expect(await seedraft(`fuzz --seeds 1 --config ${name}.mjs`)).toEqual({
    code: 64,
    text: expect.stringContaining(`uses ${name}() while the file loads, so members would differ`),
  });
});

test('--fail-on-untested fails run, fuzz and a merge, in every format', async () => {
  const strict = '--fail-on-untested --json';
  const results = [
    await seedraft(`run early --seed 1 --config untested.mjs ${strict}`),
    await seedraft(
      `fuzz --seeds 2 --workers 1 --config untested.mjs --results r --junit j ${strict}`,
    ),
    await seedraft(`corpus merge r ${strict}`),
  ];
  for (const { code, text } of results) {
    expect(JSON.parse(text).warnings).toContainEqual(expect.stringContaining('process.env.RATE'));
    expect([code, JSON.parse(text).untested]).toMatchObject([
      14,
      [
        { kind: 'fault', name: 'crash' },
        { kind: 'command', name: 'redeem' },
      ],
    ]);
  }
  expect(JSON.parse(results[2].text).writtenFaults).toMatchObject([{ struck: 0, missed: 2 }]);
  const junit = readFileSync(path.join(project.path, 'j'), 'utf8');
  expect(junit).toMatch(/name="not tested: the command redeem[^>]*>\s*<skipped/);
  expect(junit).toContain('<failure type="exit 14"');
});

test('a shard judges nothing, and the merge reads the waivers from its results', async () => {
  for (const [config, merged] of Object.entries({ untested: 14, waived: 0 })) {
    const flags = `--config ${config}.mjs --results ${config}.ndjson --workers 1`;
    for (const shard of ['1/2', '2/2'])
      expect((await seedraft(`fuzz --seeds 2 --shard ${shard} ${flags}`)).code).toBe(0);
    expect((await seedraft(`corpus merge ${config}.ndjson`)).code).toBe(merged);
  }
});

test('the printed waiver works in a scenario', async () => {
  const line = 'run early.yaml --seed 1 --config untested.mjs --fail-on-untested';
  const scenario = 'name: early\nworkload: { for: 600ms }\nfaults: [{ at: 1ms, crash: leader }]\n';
  writeFileSync(path.join(project.path, 'early.yaml'), scenario);
  const [waiver] = /waive: \{.*\}/.exec((await seedraft(line)).text);
  writeFileSync(path.join(project.path, 'early.yaml'), scenario + waiver);
  const { code, text } = await seedraft(line);
  expect([code, text.match(/^waived: /gm).length]).toEqual([0, 2]);

  writeFileSync(path.join(project.path, 'early.yaml'), scenario + waiver.replace('leader', 'n1'));
  for (const command of [line, 'fuzz early.yaml --seeds 1 --workers 1 --config untested.mjs'])
    expect((await seedraft(command)).text).toContain('note: the waiver "fault crash of n1 at 1ms"');
});

test('a test fails if its only fault never struck, unless that is waived', async () => {
  const [untested, waived] = [
    await loadConfig(path.join(project.path, 'untested.mjs')),
    await loadConfig(path.join(project.path, 'waived.mjs')),
  ];
  const lastTest = (config) => scenarioTests('early', { config, seeds: 1 }).at(-1).run;
  expect(() => assertPass(simulate(untested, 'early', 1))).toThrow(
    "'fault crash of leader at 1ms'",
  );
  expect(lastTest(untested)).toThrow("'fault crash of leader at 1ms'");
  assertPass(simulate(waived, 'early', 1));
  lastTest(waived)();
});

test('the last test of a large swarm fails for a message that no run has sent, as fuzz does', () => {
  const protocol = {
    name: 'silent',
    members: 1,
    messages: ['Hello'],
    member: () => ({ step() {}, state: () => null }),
    rules: [{ name: 'any', definition: 'It holds.', watch: () => ({ check: () => true }) }],
  };
  const swarm = { name: 'timed', swarm: 'all', search: 'time' };
  const lastTest = (seeds) => scenarioTests(swarm, { config: { protocol }, seeds }).at(-1).run;
  expect(lastTest(64)).toThrow("'message Hello'");
});

test('a pass without --seeds names a run to replay, by a line that works', async () => {
  const { code, text } = await seedraft('fuzz --for 1ms --workers 1 --root a --config waived.mjs');
  const [, line] = /^Replay one: .*seedraft(?:\.js)? (run .*)$/m.exec(text);
  expect([code, line]).toEqual([0, 'run early --seed a/1 --config waived.mjs']);
  expect((await seedraft(line)).text).toMatch(/^PASS early, seed a\/1/m);
});

test('a machine that depends on when its file was loaded is refused', async () => {
  const { code, text } = await seedraft('fuzz --seeds 1 --config loaded.mjs');
  expect(code).toBe(64);
  expect(text).toMatch(/loaded.mjs:3:\d+ uses Date\(\) .* gives another result for invoice/);
});

const ENDLESS = ['fuzz calm --seeds 1 --workers 1', 'run calm --seed 1'];

test.each(ENDLESS)('%s names the line of an endless loop', async (command) => {
  const { code, text } = await project.seedraft(`${command} --config endless.mjs`.split(' '));
  expect(code).toBe(15);
  expect(text).toMatch(/the command split has not returned after \d+ s at endless.mjs:5:/);
});
