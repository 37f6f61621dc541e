/**
 * Proves that a failing test and its printed replay run on the oldest and the newest Vitest and
 * fast-check that package.json allows, each on a Node that they support. `--installed` takes only
 * the versions of this checkout, and needs no registry.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT } from '../mutants/root.ts';
import { tool } from './platforms/platform.ts';
import { Report } from './report.ts';

const { values } = parseArgs({
  options: {
    installed: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});

const CONFIG = `import { defineConfig, defineProtocol, violation } from 'seedraft';
export const config = defineConfig({
  protocol: defineProtocol({
    name: 'quiet',
    members: 1,
    messages: ['Hello'],
    member: () => ({ state: () => 0, step: () => ({}) }),
    rules: [{ name: 'never', definition: 'Fails.', watch: () => ({ end() { throw violation('never', 'it has failed'); } }) }],
  }),
});
export const calm = { name: 'calm', cluster: { voters: 1 }, workload: { for: '1s' } };`;

const seedsTest = (seeds: string): string => `import { testScenario } from 'seedraft/vitest';
import { describe } from 'vitest';
import { calm, config } from './config.mjs';
describe('a (suite)', () => testScenario(calm, { config, seeds: ${seeds}, out: 'seeds' }));`;

/** fast-check 5 has no `check`, and its `assert` returns a promise. */
const PROPERTY_TEST = `import * as fc from 'fast-check';
import { defineMachine, simulate, table } from 'seedraft';
import { machineCommands, runCommands } from 'seedraft/fast-check';
import 'seedraft/vitest';
import { expect, test } from 'vitest';
import { calm, config } from './config.mjs';
const failureOf = async (property, options) => {
  try { await fc.assert(property, options); } catch (error) { return error; }
};
test('shrinks', async () => {
  const passes = fc.property(fc.integer({ min: 1, max: 9 }), (seed) => { expect(simulate(config, calm, seed)).toPass(); });
  const { message } = await failureOf(passes, { seed: 1, examples: [[9]] });
  expect(message).toMatch(/Shrunk [1-9]/);
}, 600_000);
test('commands', async () => {
  const machine = defineMachine({
    state: () => ({ rows: table() }),
    commands: { add: { run: ({ rows }) => void rows.set('a', 1) } },
    invariants: { empty: ({ rows }) => !rows.has('a') },
  });
  const holds = fc.property(machineCommands(), (all) => void runCommands(machine, all));
  const [, path] = /path: "(.*?)"/.exec((await failureOf(holds, { seed: 1 })).message);
  const { cause } = await failureOf(holds, { seed: 1, path, endOnFailure: true });
  expect(String(cause)).toContain('empty');
}, 600_000);`;

function check(project: string): void {
  const env = { ...process.env, NO_COLOR: '1' };
  const vitest = (words: string, code: number): string => {
    const command = `node node_modules/vitest/vitest.mjs ${words}`;
    const ran = spawnSync(command, { cwd: project, env, shell: true, encoding: 'utf8' });
    assert.equal(ran.status, code, ran.stdout + ran.stderr);
    return ran.stdout + ran.stderr;
  };
  const write = (file: string, text: string): void => writeFileSync(path.join(project, file), text);
  write('config.mjs', CONFIG);
  write('seeds.test.mjs', seedsTest('2'));
  write('property.test.mjs', PROPERTY_TEST);

  const first = vitest('run --maxWorkers 1', 1);
  assert.match(first, /Tests +2 failed \| 2 passed/);
  assert.equal(readdirSync(path.join(project, 'runs')).length, 1, 'shrinking leaves one folder');
  const [, replay] = /Replay it: .*?vitest (run .*)/.exec(first) ?? [];
  assert(replay, first);
  const again = vitest(replay, 1);
  assert.match(again, /Tests +1 failed/);
  assert.match(again, /it has failed/);

  write('seeds.test.mjs', seedsTest("'7..7'"));
  assert.match(vitest(replay, 1), /nothing was replayed/);
}

const { peerDependencies } = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8')) as {
  readonly peerDependencies: Readonly<Record<string, string>>;
};
const TOOLS = ['vitest', 'fast-check'];
const oldest = (name: string): string =>
  `${name}@${`${/[\d.]+/.exec(peerDependencies[name]!)![0]}.0.0`.split('.', 3).join('.')}`;
const newest = (name: string): string => `${name}@${peerDependencies[name]}`;
const MATRIX = [TOOLS.map(oldest), TOOLS.map((name) => `${name}@4`), TOOLS.map(newest)];

const report = new Report('test-tools', values.json);
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-test-tools-'));
const passed: string[] = [];
const wrong: string[] = [];

function attempt(install: (project: string) => void): void {
  const project = mkdtempSync(path.join(folder, 'project-'));
  writeFileSync(path.join(project, 'package.json'), '{ "private": true, "type": "module" }');
  install(project);
  const versions = TOOLS.map((name) => {
    const manifest = readFileSync(path.join(project, 'node_modules', name, 'package.json'), 'utf8');
    return `${name} ${(JSON.parse(manifest) as { readonly version: string }).version}`;
  });
  const name = versions.join(' and ');
  report.progress(name);
  try {
    check(project);
    passed.push(name);
  } catch (error) {
    wrong.push(`${name}: ${(error as Error).message}`);
  }
}

try {
  if (values.installed) {
    attempt((project) => {
      // Vitest would transform a linked package, which takes longer than all the tests.
      const config = 'export default { test: { server: { deps: { external: [/dist/] } } } };';
      writeFileSync(path.join(project, 'vitest.config.mjs'), config);
      mkdirSync(path.join(project, 'node_modules'));
      symlinkSync(ROOT, path.join(project, 'node_modules/seedraft'));
      for (const name of TOOLS)
        symlinkSync(
          path.join(ROOT, 'node_modules', name),
          path.join(project, 'node_modules', name),
        );
    });
  } else {
    const packed =
      process.env.PACKED_TARBALL ??
      tool(folder, 'npm', 'pack', '--silent', '--ignore-scripts', ROOT).trim();
    for (const packages of MATRIX) {
      const words = ['install', '--no-audit', path.resolve(folder, packed), ...packages];
      attempt((project) => tool(project, 'npm', ...words));
    }
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
process.exitCode = report.end(passed.join('; '), { passed }, wrong);
