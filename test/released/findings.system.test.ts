/** Proves that the tests, scenarios and results in `findings`, which 0.6.0 wrote, still work. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { Project } from '../testbed/kept/project.ts';
import { runInProcess } from '../tools/in-process.ts';

const project = new Project();
afterAll(() => project.remove());

const read = (name) => readFileSync(new URL(`findings/${name}`, import.meta.url), 'utf8');
const moved = (name) => read(`${name}.ts.txt`).replace('../../../', './');
const config = read('config.ts.txt');
const files = {
  ...Object.fromEntries(
    ['1.ndjson', '2.ndjson', 'calls.yaml', 'cluster.yaml'].map((name) => [name, read(name)]),
  ),
  'calls.test.ts': moved('calls'),
  'cluster.test.ts': moved('cluster'),
};
const cwd = project.write('old/broken', { ...files, 'seedraft.config.ts': config });
project.write('old/fixed', {
  ...files,
  'seedraft.config.ts': config.replace(/< 3|>= 0/g, '!== null'),
});

test('its results merge, with their hash, and are counted by their invariants', async () => {
  const { stdout } = await runInProcess(
    { cwd },
    'corpus',
    'merge',
    '1.ndjson',
    '2.ndjson',
    '--json',
  );
  const { hash, exitCode, findings } = JSON.parse(stdout);
  expect([hash, exitCode]).toEqual(['c7672af591666add', 10]);
  expect(findings.map(({ name }) => name)).toEqual([
    'MACHINE.invariant no debt',
    'MACHINE.invariant few rows',
  ]);
});

// A later simulator may draw other calls from the seed of `cluster`, so it only has to run.
test('its scenarios run', async () => {
  const codeOf = async (file) => (await runInProcess({ cwd }, 'run', file, '--seed', '1')).code;
  expect(await codeOf('calls.yaml')).toBe(10);
  expect([0, 10]).toContain(await codeOf('cluster.yaml'));
});

test('its tests fail with their bug, and pass without', async () => {
  const { files } = await project.vitest('old');
  expect(files).toMatchObject({
    'broken/calls.test.ts': { statuses: ['failed'], message: expect.stringContaining('"no debt"') },
    'fixed/calls.test.ts': { statuses: ['passed'] },
    'fixed/cluster.test.ts': { statuses: ['passed'] },
  });
});
