/**
 * Proves: `chaos --machine` checks a user's machine against its model, with the times of the log.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { runInProcess } from '../tools/in-process.ts';
import { temporaryFolder } from '../tools/members.ts';

const MACHINE = `import { defineMachine, table } from 'seedraft';
  const state = () => ({ n: 0 });
  const machine = (add) => defineMachine({ state, commands: { add }, queries: { n: ({ n }) => n } });
  const tables = (more) => defineMachine({
    state: () => ({ rows: table() }),
    commands: { add: ({ rows }, _, { time }) => rows.set(rows.size, time).size, ...more },
    queries: { last: ({ rows }) => rows.first({ reverse: true }) },
  });`;

async function chaos(exported, flags = '-n 1 --faults none --for 2s') {
  const cwd = temporaryFolder();
  writeFileSync(path.join(cwd, 'm.ts'), `${MACHINE}\nexport default ${exported};`);
  const words = ['chaos', '--machine', 'm.ts', ...flags.split(' ')];
  const { code, stdout, stderr } = await runInProcess({ cwd }, ...words);
  return [code, stdout + stderr];
}

test.each([
  ['a right machine passes', 'machine((s, _, { time }) => [++s.n, time])', 0, 'm.ts linearizable'],
  [
    'a wrong answer is a violation',
    '{ machine: machine((s) => ++s.n), model: { state, commands: { add: (s) => s.n++ } } }',
    10,
    'history of m.ts ILLEGAL',
  ],
  [
    'a class alone is refused',
    'class { apply() {} query() {} snapshot() {} restore() {} }',
    64,
    'without a workload and a model',
  ],
])('%s', async (_, exported, code, text) => {
  expect(await chaos(exported)).toEqual([code, expect.stringContaining(text)]);
});

test('tables with chance pass, and the result says what was not run again', async () => {
  const exported =
    'tables({ draw: ({ rows }) => rows.set(rows.size, Math.random()).get(rows.size - 1) })';
  const [code, output] = await chaos(exported);
  expect([code, output]).toEqual([
    0,
    expect.stringMatching(
      /and [1-9]\d* calls gave the same answer.*so [1-9]\d* calls were not run again/s,
    ),
  ]);
});

test('slow callers strike, and the history beside them is legal', async () => {
  const [code, output] = await chaos('tables({})', '-n 1 --faults slow --for 2s');
  // A member that gets little CPU time answers TRY_AGAIN for a handler that it has stopped.
  const [, finished, stopped, heldBack] =
    /slow calls: (\d+) finished, (\d+) stopped.*, (\d+) held back/.exec(output).map(Number);
  expect([code, stopped + heldBack > 0, finished + stopped > 0], output).toEqual([0, true, true]);
});

test('slow callers are refused without tables', async () => {
  expect(await chaos('machine((s) => ++s.n)', '--faults slow')).toEqual([
    64,
    expect.stringContaining('slow needs a definition with tables'),
  ]);
});

test('a run ends early if its only member fails again after a restart', async () => {
  const exported = 'machine((s) => (++s.n > 3 ? process.exit(3) : s.n))';
  const [code, output] = await chaos(exported, '-n 1 --faults none --for 1h');
  expect([code, output]).toEqual([10, expect.stringContaining('n1 ended by itself')]);
});

test('a stray error fails the run', async () => {
  expect(await chaos('tables({ add: () => void Promise.reject(1) })')).toEqual([
    10,
    expect.stringContaining('The command add has caused an error'),
  ]);
});

test('members call no handler of an effect, and the result says so', async () => {
  const exported = `defineMachine({
    state: () => ({ rows: table() }),
    commands: { add: ({ rows }, _, { emit }) => (emit.leave(), rows.set(rows.size, 1).size) },
    effects: { leave: { run: () => process.exit(3) } },
  })`;
  expect(await chaos(exported)).toEqual([
    0,
    expect.stringMatching(/and [1-9]\d* calls gave the same answer.*No effect was run/s),
  ]);
});

test('a definition with tables inside a function is refused, since its effects would run', async () => {
  const exported = `{
    machine: () => tables({})(),
    workload: () => ({ next: () => ({ f: 'add', command: ['add'] }) }),
    model: { initial: () => 0, step: () => 0, key: String, isReadOnly: () => false },
  }`;
  expect(await chaos(exported)).toEqual([64, expect.stringContaining('the definition itself')]);
});

test('a timer that throws fails the run', async () => {
  const exported = `defineMachine({
    state: () => ({ rows: table() }),
    commands: { add: ({ rows }) => rows.set(rows.size, 1).size },
    timers: { sweep: { at: ({ rows }) => (rows.size > 0 ? 0 : undefined), run: () => null.x } },
  })`;
  expect(await chaos(exported)).toEqual([10, expect.stringContaining('The timer sweep failed')]);
});

test('healthy members trip no guard while they are killed and restarted', async () => {
  const flags = '--faults kill,restart --every 1s --for 4s --seed 1 --json';
  const [code, output] = await chaos('machine((s) => ++s.n)', flags);
  const { kills, faults } = JSON.parse(
    output.slice(output.indexOf('{'), output.lastIndexOf('}') + 1),
  );
  expect([code, kills > 0, faults.restart > 0], output).toEqual([0, true, true]);
});

test.each([
  ['STATE_DIVERGED', 'process.argv.includes("n3")', '--faults none --for 6s'],
  ['REPLAY_DIFFERS', 'process.pid', '-n 1 --faults crash --every 2s --for 5s --seed 1'],
])('a machine that depends on its process trips %s', async (guard, value, flags) => {
  const exported = `machine((s) => { s.host = ${value}; return ++s.n; })`;
  expect(await chaos(exported, flags)).toEqual([10, expect.stringContaining(guard)]);
});
