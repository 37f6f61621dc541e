/**
 * Proves that a short CLI command loads the simulator in as few threads as possible, and that
 * reusing threads does not change its results.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { writeProject } from '../programs/project.ts';
import { BIN, runProgram } from '../tools/command.ts';

/** A preload script that reports whether the main thread loaded the simulator, and fakes a TTY. */
const SPY = `if (require('node:worker_threads').isMainThread) {
  Object.assign(process.stdout, { isTTY: true, columns: 60 });
  process.on('exit', () => {
    const session = new (require('node:inspector').Session)();
    session.on('Debugger.scriptParsed', ({ params: { url } }) => {
      if (/sim.dist.index|node_modules.zod/.test(url)) console.error('main has the simulator');
    });
    session.connect();
    session.post('Debugger.enable');
  });
}`;

/**
 * Returns the source of a config that logs each thread that evaluates it. The config counts the
 * simulated runs in `holder.runs`, and fails from run number `firstFailing` on.
 */
const configWith = (holder: string, firstFailing: number): string => `
  import { appendFileSync } from 'node:fs';
  import { threadId } from 'node:worker_threads';
  import { defineProtocol } from 'seedraft';
  appendFileSync('threads', process.pid + ':' + threadId + ' ');
  const holder = ${holder};
  if (holder === ${UNWATCHED} && 'runs' in holder) throw new Error('evaluated twice');
  holder.runs ??= 0;
  function watch() {
    const fails = ++holder.runs >= ${firstFailing};
    return { check: () => !fails || 'a long sentence '.repeat(5) };
  }
  export default {
    scenarios: [{ name: 'tiny', workload: { for: '100ms' } }],
    protocol: defineProtocol({
      name: 'idle', members: 1, messages: ['A'],
      member: () => ({ step() {}, state: () => ({}) }),
      rules: [{ name: 'early', definition: 'It is early.', watch }],
    }),
  };`;

const REQUIRED = "process.getBuiltinModule('module').createRequire(import.meta.url)('./empty.cjs')";
/**
 * A worker is not reused if the config has changed global state, but that check overlooks this
 * object. So the config above is evaluated again in the same worker, finds its own state in this
 * object, and throws.
 */
const UNWATCHED = 'Atomics';

const TESTS = `import { scenarioTests } from 'seedraft';
  import config from './seedraft.config.js';
  for (const { run } of scenarioTests('tiny', { config, seeds: 3 }))
    try { run(); } catch (error) { console.log(error.message); }`;

async function node(words: string[], config = configWith('{}', 1)) {
  const cwd = writeProject({
    'package.json': '{ "type": "module" }',
    node_modules: { link: path.join(ROOT, 'node_modules') },
    'seedraft.config.js': config,
    'empty.cjs': '',
    'plain.cjs': 'module.exports = Math.max();',
    'node.cjs': "require('path');",
    'named.cjs': 'if (globalThis.never) require(globalThis.never);',
    'spy.cjs': SPY,
    'tests.js': TESTS,
  });
  const env = { NO_COLOR: '', FORCE_COLOR: undefined, CI: '', TERM: 'xterm', COLUMNS: '' };
  const exited = await runProgram(process.execPath, words, { cwd, env });
  const noted = readFileSync(path.join(cwd, 'threads'), 'utf8').trim().split(' ');
  return { ...exited, threads: new Set(noted).size, noted };
}

test('one worker finds, saves and explains a failure, and formats it for the terminal', async () => {
  const words = ['-r', './spy.cjs', BIN, 'fuzz', '--seeds', '1', '--junit', 'junit.xml'];
  const { code, stdout, stderr, threads } = await node(words);
  expect({ code, threads }).toEqual({ code: 10, threads: 1 });
  expect(stderr).not.toContain('main has the simulator');
  expect(stdout).toContain('runs/tiny-seed-1/report.html');
  expect(stdout).toContain('\u001b[31m');
  expect(stdout).toContain('a long sentence '.repeat(2));
  expect(stdout).not.toContain('a long sentence '.repeat(4));
});

test.each([
  [
    'plain CommonJS, and a comment like an import',
    "/*! import('x') */ import './plain.cjs';",
    false,
  ],
  ["CommonJS that requires Node's modules", "import './node.cjs';", false],
  ['a module that is named at run time', 'globalThis.never && import(globalThis.never);', true],
  ['CommonJS that names one', "import './named.cjs';", true],
])(
  'with %s in the config, it says whether the worker repeats the failure',
  async (_, line, isCold) => {
    const words = ['-r', './spy.cjs', BIN, 'fuzz', '--seeds', '1'];
    const { code, stderr } = await node(words, line + configWith('{}', 1));
    expect(code).toBe(10);
    expect(stderr.includes('main has the simulator')).toBe(isCold);
    expect(stderr.includes('in a fresh thread')).toBe(isCold);
  },
);

test('a long run has its verdict printed first, and is simulated once more for its cause', async () => {
  const config = `import { appendFileSync } from 'node:fs';
    appendFileSync('threads', ' ');
    let runs = 0;
    process.on('exit', () => console.log('runs:', runs));
    const watch = () => (runs++, { check: ({ now }) => now < 51e6 || 'it is late' });
    export default {
      scenarios: [{ name: 'long', workload: { for: '60s' } }],
      protocol: {
        name: 'ticks', members: 1, messages: ['A'],
        member: () => ({ step: ({ at }) => ({ deadline: at + 1 }), state: () => ({}) }),
        rules: [{ name: 'early', definition: 'It is early.', watch }],
      },
    };`;
  const { stdout, stderr } = await node([BIN, 'run', 'long', '--seed', '1'], config);
  expect(stderr).toContain('The run broke early: it is late.');
  expect(stdout).toContain('runs: 2');
});

test.each(['{}', 'globalThis', 'process.env', 'Math', REQUIRED, UNWATCHED])(
  'a failure that needs what earlier runs have left in %s is nondeterminism',
  async (holder) => {
    const words = [BIN, 'fuzz', '--seeds', '2..6', '--workers', '1', '--json'];
    const { stdout } = await node(words, configWith(holder, 5));
    expect(stdout).toMatch(/gave early with hash \w+ in a worker, and then pass/);
    expect(JSON.parse(stdout).failures[0].verdict).toBe('nondeterminism');
  },
);

test.each([
  ['in its warm worker', '{}', 2],
  ['in a new worker if the config has added a global', 'globalThis', 3],
  ['in a new worker if the config cannot be evaluated twice', UNWATCHED, 3],
])('shrink finds the seeds of its test %s', async (_, holder, threads) => {
  const words = [BIN, 'shrink', 'tiny', '--seed', '1', '--runs', '3', '--for', '1h'];
  const { noted, ...exited } = await node(words, configWith(holder, 1));
  expect(exited).toMatchObject({ code: 10, threads });
  // Workers evaluate the config once to shrink the failure, and again to find failing seeds for the
  // regression test.
  expect(noted.filter((thread) => !thread.endsWith(':0')).length).toBeGreaterThan(1);
});

test('a rejection that the config leaves unhandled is no pass', async () => {
  const config = `${configWith('{}', 99)} Promise.reject(new Error('the setup failed'));`;
  const stderr = expect.stringContaining('the setup failed');
  expect(await node([BIN, 'fuzz', '--seeds', '1'], config)).toMatchObject({ code: 70, stderr });
});

test('the failing seeds of a test look for its config once', async () => {
  const { stdout, threads } = await node(['tests.js']);
  expect(stdout.match(/Replay it: .* replay runs/g)).toHaveLength(3);
  expect(threads).toBe(2);
});
