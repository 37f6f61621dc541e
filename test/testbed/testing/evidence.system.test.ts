/**
 * Proves that when a simulation fails under a test runner, it saves the run to a folder and prints
 * commands that reproduce it with the same state machine. Also proves that a handler which never
 * returns is named in the failure.
 */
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
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LINKED } from '../../docs/run-page.ts';
import { ROOT } from '../../mutants/root.ts';
import { runProgram } from '../../tools/command.ts';
import { runInProcess } from '../../tools/in-process.ts';

const cwd = mkdtempSync(path.join(tmpdir(), 'seedraft-evidence-'));
afterAll(() => rmSync(cwd, { recursive: true }));
const env = { VITEST: '', CI: '', INIT_CWD: undefined };

const HEAD = `import * as fc from 'fast-check';
import { defineMachine, defineProtocol, loadConfig, table } from 'seedraft';
import { machineCommands, runCommands } from 'seedraft/fast-check';
import { testScenario } from 'seedraft/vitest';
import { test } from 'vitest';
const short = (name) => ({ name, cluster: { voters: 1 }, workload: { for: '1s' } });
`;
const machine = (limit: string, add = ''): string => `defineMachine({
  state: () => ({ rows: table() }),
  commands: { add: ({ rows }) => { ${add}; rows.set(rows.size, 1); } },
  invariants: { few: ({ rows }) => rows.size < ${limit} },
})`;
const exported = (limit: string): string =>
  `import { defineMachine, table } from 'seedraft';\nexport default ${machine(limit)};\n`;

const FILES = {
  'package.json': '{ "type": "module" }',
  'vitest.config.mjs': LINKED,
  'short.yaml': 'name: short\ncluster: { voters: 1 }\nworkload: { for: 1s }\n',
  'wrong.yaml': 'name: wrong\nworkload: { for: 1s }\nexpect: violation S3\n',
  'not-a-folder': '',
  'seedraft.config.ts': exported('Infinity'),
  'other/machine.ts': exported('3'),
  'other/second.ts': "import machine from './machine.js';\nexport default { machine };\n",
  'shared/package.json': '{ "name": "shared", "type": "module", "exports": "./index.ts" }',
  'shared/index.ts': "import './logo.svg';\nexport { default } from './machine.ts';",
  'shared/machine.ts': exported('5'),
  'shared/logo.svg': '<svg/>',
  'other/linked.test.ts': `${HEAD}
import config from 'shared';
testScenario(short('linked'), { config, seeds: 1 });`,
  'other/failing.test.ts': `${HEAD}
import correct from '../seedraft.config.ts';
import config from './second.ts';
testScenario(short('correct'), { config: correct, seeds: 1 });
testScenario('short.yaml', { config, seeds: 1 });
testScenario(short('loaded'), { config: await loadConfig('other/machine.ts'), seeds: 1 });
testScenario('machine', { config, seeds: 1 });
testScenario('wrong.yaml', { seeds: 1 });
testScenario(short('unwritable'), { config, seeds: 1, out: 'not-a-folder' });`,
  'inline.test.ts': `${HEAD}
import './seedraft.config.ts';
testScenario(short('inline (1)'), { config: ${machine('4')}, seeds: 1 });`,
  // Vitest also loads this file when it is asked for inline.test.ts.
  'not-inline.test.ts': `${HEAD}
testScenario(short('similar'), { seeds: 1 });`,
  'endless.test.ts': `${HEAD}
const config = ${machine('Infinity', 'for (;;)')};
const invariant = defineMachine({
  state: () => ({ n: 0 }),
  commands: { add: (state) => void state.n++ },
  invariants: { spins: () => { for (;;); } },
});
const member = () => ({ step() { for (;;); }, state: () => ({}), deadline: () => 0, nextDeadline: () => 0 });
const protocol = defineProtocol({ name: 'spins', members: 1, messages: ['A'], member });
// These runs load what the others need, so that they reach their loops at once.
const idle = () => ({ step() {}, state: () => ({}) });
const quiet = defineProtocol({ name: 'quiet', members: 1, messages: ['A'], member: idle });
const counter = defineMachine({ state: () => ({ n: 0 }), commands: { add: (state) => void state.n++ } });
testScenario(short('quiet'), { config: { protocol: quiet }, seeds: 1, timeout: 0 });
testScenario(short('counter'), { config: counter, seeds: 1, timeout: 0 });
testScenario(short('before'), { config: ${machine('Infinity')}, seeds: 1, timeout: 0 });
testScenario(short('protocol'), { config: { protocol }, seeds: 1, timeout: 4000 });
testScenario(short('endless'), { config, seeds: 2, timeout: 4000 });
testScenario(short('invariant'), { config: invariant, seeds: 1, timeout: 4000 });
test('commands', async () => {
  await fc.assert(fc.property(machineCommands({ maxLength: 3 }), (all) => void runCommands(config, all)));
}, 400_000);
testScenario(short('afterwards'), { config: ${machine('Infinity')}, seeds: 1, timeout: 0 });`,
};

/** Each test's failure message by the test's full name, or '' if the test passed. */
const messages = new Map<string, string>();

beforeAll(async () => {
  mkdirSync(path.join(cwd, 'other/node_modules'), { recursive: true });
  mkdirSync(path.join(cwd, 'shared'));
  symlinkSync(path.join(cwd, 'shared'), path.join(cwd, 'other/node_modules/shared'));
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(cwd, 'node_modules'));
  for (const [file, text] of Object.entries(FILES)) writeFileSync(path.join(cwd, file), text);
  const report = ['--reporter=json', '--outputFile=vitest.json'];
  const words = ['node_modules/vitest/vitest.mjs', 'run', ...report, '--maxWorkers=1'];
  await runProgram(process.execPath, words, { cwd, env });
  const { testResults } = JSON.parse(readFileSync(path.join(cwd, 'vitest.json'), 'utf8'));
  for (const { assertionResults } of testResults)
    for (const { fullName, failureMessages } of assertionResults)
      messages.set(fullName, failureMessages.join('\n'));
});

const printed = (name: string, label: string): string =>
  new RegExp(`^${label}: +(.*)$`, 'm').exec(messages.get(`${name} seed 1`)!)![1]!;
const paste = (command: string) => runProgram('sh', ['-c', command], { cwd, env });

describe('a failure under vitest', () => {
  test.each([
    ['short.yaml', 'Replay it', '--config other/second.ts'],
    ['short.yaml', 'Run it again', '--config other/second.ts'],
    ['loaded', 'Replay it', '--config other/machine.ts'],
    ['machine', 'Replay it', '--config other/second.ts'],
    ['linked', 'Replay it', '--config shared/machine.ts'],
    ['wrong.yaml', 'Run it again', '--no-config'],
  ])('of %s is reproduced by the command printed after "%s"', async (name, label, words) => {
    const command = printed(name, label);
    expect(command).toContain(words);
    expect(await paste(command)).toMatchObject({ code: 10 });
  });

  test('is still reported if its folder cannot be written', () => {
    expect(messages.get('unwritable seed 1')).toMatch(/invariant "few".*No run folder: /s);
  });

  test('with an inline config prints a vitest command, and explains --config', async () => {
    expect(messages.get('inline (1) seed 1')).toMatch(/default export.*--config YOUR_CONFIG/);
    const { code, stdout } = await paste(printed('inline (1)', 'Replay it'));
    expect([code, stdout]).toEqual([1, expect.stringMatching(/Tests +1 failed/)]);
  });

  test('prints a vitest command that fails if its seed is gone', async () => {
    const command = printed('inline (1)', 'Replay it').replace('seed 1', 'seed 9');
    const { code, stderr } = await paste(command);
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/nothing was replayed.*"inline \(1\) seed 9"/),
    ]);
  });

  test('with an inline config cannot be replayed against a different machine', async () => {
    const folder = printed('inline (1)', 'Run folder');
    for (const words of [['replay'], ['explain'], ['replay', '--no-config']]) {
      const { code, stderr } = await runInProcess({ cwd }, ...words, folder);
      expect([code, stderr]).toEqual([64, expect.stringContaining('YOUR_CONFIG')]);
    }
    writeFileSync(path.join(cwd, 'moved.ts'), exported('4'));
    expect((await runInProcess({ cwd }, 'replay', folder, '--config', 'moved.ts')).code).toBe(10);
    const explained = await runInProcess({ cwd }, 'explain', folder, '--config', 'moved.ts');
    expect(explained.stderr).not.toContain('YOUR_CONFIG');
  });

  test('leaves a run folder, whereas a passing run does not', () => {
    expect(messages.get('correct seed 1')).toBe('');
    expect(readdirSync(path.join(cwd, 'runs'))).not.toContain('correct-seed-1');
  });
});

describe('an endless loop under vitest', () => {
  test.each([
    ['endless seed 1', 'endless, seed 1: the command add has not returned'],
    ['endless seed 2', 'endless, seed 2: the command add has not returned'],
    ['invariant seed 1', 'invariant, seed 1: the invariant "spins" has not returned'],
    ['protocol seed 1', 'protocol, seed 1: step() of n1 has not returned'],
    ['commands', 'Counterexample'],
  ])('fails the test "%s" with a message about the cause', (name, text) => {
    expect(messages.get(name)).toContain(text);
  });

  test('does not disturb the tests before and after it', () => {
    for (const name of ['quiet', 'counter', 'before', 'afterwards'])
      expect(messages.get(`${name} seed 1`), name).toBe('');
  });
});

test("a test's time limit works even if the simulator has already intercepted the global clocks", async () => {
  const simulator = new URL('../../../sim/dist/index.js', import.meta.url);
  const program = `(await import('${simulator}')).setTraps();
const { defineMachine, scenarioTests } = await import('seedraft');
const config = defineMachine({ state: () => ({ n: 0 }), commands: { add: (state) => ++state.n } });
scenarioTests('short.yaml', { config, seeds: 1 })[0].run();`;
  const words = ['--input-type=module', '-e', program];
  expect(await runProgram(process.execPath, words, { cwd, env })).toMatchObject({ code: 0 });
});
