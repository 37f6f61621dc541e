/**
 * Proves that `scenarios()` finds lost writes as the swarm does, shrinks away faults that a failure does not need,
 * respects what a protocol supports, keeps its clients busy, makes a machine restore snapshots, and
 * has correct types. Also proves that `simulate` explains a malformed config or scenario.
 */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import * as fc from 'fast-check';
import { assertPass, simulate } from 'seedraft';
import { defineModel, register } from 'seedraft/check';
import { scenarios } from 'seedraft/fast-check';
import { expect, onTestFinished, test } from 'vitest';
import paxos from '../../../examples/multi-paxos/seedraft.config.ts';
import commit from '../../../examples/two-phase-commit/seedraft.config.ts';
import { FAULTS } from '../../../sim/src/faults/index.ts';
import { COMMON_KEYS, STEPS } from '../../../sim/src/scenario/fault-line.ts';
import { keysOf } from '../../../sim/src/scenario/schema-walk.ts';
import { TOP } from '../../docs/run-page.ts';
import { runDetails } from '../../tools/run-details.ts';
import { Project } from '../regression-tests/project.ts';

const sample = (constraints: object, numRuns: number) =>
  fc.sample(scenarios(constraints), { seed: 1, numRuns });

test('only an unknown option is refused', () => {
  const known = { config: paxos, bare: false, skew: true, maxVoters: 3, maxFaults: 1, seconds: 2 };
  scenarios(known);
  expect(() => scenarios({ ...known, nodes: 5 })).toThrow(/nodes is not an option.*maxVoters/);
});

const CAUSES = ['partition', 'drop', 'offset', 'drift', 'wall-clock-step', 'fsync', 'when'];

test.each(CAUSES)('a failure that needs only %s shrinks to that', async (cause) => {
  const has = (scenario, key) => JSON.stringify(scenario).includes(`"${key}"`);
  for (let seed = 1; seed <= 20; seed += 1) {
    const { counterexample } = await runDetails(
      fc.property(scenarios(), (one) => !has(one, cause)),
      { seed },
    );
    expect(CAUSES.filter((one) => has(counterexample, one))).toEqual([cause]);
  }
});

test.each([
  ['the key-value store', undefined],
  ['Multi-Paxos', paxos],
  ['two-phase commit', commit],
])('%s passes its scenarios', async (_, config) => {
  for (const scenario of await sample({ config, seconds: 2 }, 8))
    expect(simulate(config, scenario, 1)).toMatchObject({ sentence: null, reason: null });
});

/** A register on one member. `store` gives the effects of a write with these replies. */
const registerWith = (store) => ({
  protocol: {
    name: 'register',
    members: 1,
    messages: ['None'],
    model: register(),
    workload: () => ({
      next: (draw) =>
        draw.chance(0.5) ? { f: 'read', readOnly: true } : { f: 'write', input: draw.id },
    }),
    member({ records }) {
      let value = records.get('value') ?? null;
      return {
        state: () => value,
        step({ type, request }) {
          if (type !== 'Request') return undefined;
          const isRead = request.f === 'read';
          if (!isRead) value = request.input;
          const replies = [{ request: request.id, output: isRead ? value : null }];
          return store({ records: { value }, replies, isRead });
        },
      };
    },
  },
});

test.each([
  ['no bug', 'pass', ({ records, replies }) => ({ persist: { records, replies } })],
  [
    'an answer that precedes its write',
    'violation',
    ({ records, replies, isRead }) =>
      isRead ? { persist: { records, replies } } : { persist: { records }, replies },
  ],
  [
    'a read of a value that is not durable yet',
    'violation',
    ({ records, replies, isRead }) => (isRead ? { replies } : { persist: { records, replies } }),
  ],
  ['a value that is never stored', 'violation', ({ replies }) => ({ replies })],
])('scenarios() and the swarm agree on a register with %s', async (_, verdict, store) => {
  const config = registerWith(store);
  const swarm = Array(60).fill({ name: 'swarm', swarm: 'all', search: 'time' });
  const verdictOf = (all) =>
    all.some((one, seed) => simulate(config, one, seed).verdict === 'violation')
      ? 'violation'
      : 'pass';
  const runs = verdict === 'pass' ? 20 : 400;
  expect(verdictOf(await sample({ config, seconds: 2 }, runs))).toBe(verdict);
  expect(verdictOf(swarm.slice(0, runs))).toBe(verdict);
});

/** Ignores requests during the first `start` ms, and then answers each after `latency` ms. */
const answering = (start, latency = 0) => ({
  protocol: {
    name: 'answering',
    members: 1,
    messages: ['None'],
    workload: () => ({ next: () => ({ f: 'ping' }) }),
    history() {},
    member() {
      const waiting = [];
      return {
        state: () => null,
        step({ type, at, request }) {
          if (type === 'Request' && at >= start) waiting.push([at + latency, request.id]);
          const due = waiting.splice(0, waiting.filter(([time]) => time <= at).length);
          const replies = due.map(([, id]) => ({ request: id, output: null }));
          return { replies, deadline: waiting[0]?.[0] ?? null };
        },
      };
    },
  },
});

test.each([0, 400])(
  'runs are conclusive despite lost requests and answers after %i ms',
  async (ms) => {
    const config = answering(0, ms);
    const verdicts = (await sample({ config, seconds: 2, maxFaults: 0 }, 100)).map(
      (scenario, seed) => simulate(config, scenario, seed).verdict,
    );
    expect(new Set(verdicts)).toEqual(new Set(['pass']));
  },
);

test.each([
  ['starts late', answering(2500), {}],
  ['answers slowly', answering(0, 2500), { timeout: '5s' }],
])('if a protocol %s, the remedy for the inconclusive run works', async (_, config, more) => {
  const run = async (seconds, workload) => {
    const [scenario] = await sample({ config, seconds, maxFaults: 0, skew: false }, 1);
    Object.assign(scenario.workload, workload);
    assertPass(simulate(config, scenario, 1));
  };
  await expect(run(2)).rejects.toThrow(/raise the option `seconds`.*`workload.timeout`/);
  await run(6, more);
});

test('the hint about seconds is only for generated scenarios without a success', () => {
  const messageOf = (config, scenario) => {
    try {
      assertPass(simulate(config, { workload: { for: '1s' }, ...scenario }, 1));
    } catch (error) {
      return error.message;
    }
  };
  expect(messageOf(answering(2500), { name: 'written' })).toMatch(/no operation succeeded\s*$/);
  expect(messageOf({}, { name: 'generated' })).not.toContain('`seconds`');
});

/** A counter without a model. */
const counter = (restores) => ({
  machine() {
    let count = 0;
    return {
      apply: () => ++count,
      query: () => count,
      snapshot: () => [count].values(),
      restore([saved]) {
        count = restores ? saved : 0;
      },
    };
  },
  workload: () => ({ next: () => ({ f: 'add', command: 1 }) }),
});
const model = defineModel({
  name: 'counter',
  initial: 0,
  operations: { add: { apply: (count) => ({ state: count + 1, output: count + 1 }) } },
});

test.each([
  [true, [0, 0]],
  [false, [6, 40]],
])(
  'many scenarios make a machine restore a snapshot; it can: %s',
  async (restores, [least, most]) => {
    const config = { ...counter(restores), model };
    const failures = (await sample({ config, seconds: 2 }, 40)).filter(
      (scenario, seed) => simulate(config, scenario, seed).verdict !== 'pass',
    );
    expect(failures.length).toBeGreaterThanOrEqual(least);
    expect(failures.length).toBeLessThanOrEqual(most);
  },
);

test.each([
  [counter(true), 'model must be a model'],
  [{ ...counter(true), model, workload: undefined }, 'workload must be a function'],
  [{}, 'machine must be a function'],
])('simulate names the flaw of a malformed config: %#', (config, flaw) => {
  const result = simulate(config, { name: 'calm', workload: { for: '1s' } }, 1);
  expect(result).toMatchObject({ verdict: 'mistake', reason: expect.stringContaining(flaw) });
  expect(() => assertPass(result)).toThrow(flaw);
});

test('a scenario without a name is refused with an example', () => {
  for (const scenario of [{ workload: { for: '1s' } }, undefined])
    expect(() => simulate(undefined, scenario, 1)).toThrow("{ name: 'calm'");
});

test('a protocol gets nothing that it rules out', async () => {
  const protocol = { ...paxos.protocol, without: ['crash:torn', 'drop'], clockDriftBound: 0.001 };
  const drawn = JSON.stringify(await sample({ config: { protocol } }, 200));
  expect(drawn).not.toMatch(/torn|"drop":"[1-9]|clock-|10000ppm/);
  expect(drawn).toMatch(/kept.*-1000ppm/);
  const fast = { ...protocol, without: ['disk', 'crash:persist-pending'] };
  expect(drawn).toMatch(/fsync.*disk-slow.*disk-stall.*persist-pending/);
  expect(JSON.stringify(await sample({ config: { protocol: fast } }, 200))).not.toMatch(
    /fsync|disk-|persist-pending/,
  );
  expect(() => scenarios({ config: paxos, maxVoters: 1 })).toThrow('give at least');
});

test('every key of a fault compiles, and a misspelt one does not', () => {
  const project = new Project();
  onTestFinished(() => project.remove());
  const keys = [...FAULTS, ...STEPS].flatMap(({ name, aliases = [], schema }) => [
    name,
    ...aliases,
    ...keysOf(schema),
  ]);
  const cwd = project.write('types', {
    'faults.mts': `import { simulate } from 'seedraft';
import type { ScenarioInput } from 'seedraft/sim';
type Key = keyof NonNullable<ScenarioInput['faults']>[number];
const all: Record<Key, 0> = ${JSON.stringify(Object.fromEntries([...keys, ...COMMON_KEYS, 'isolate'].map((key) => [key, 0])))};
const widened = [{ at: '1s', partition: 'half' }, { crash: ['n1'], restart: '1s' }];
declare const [name, value, line]: [string, unknown, Record<string, unknown>];
simulate(undefined, { name, faults: [...widened, line, { at: '1s', [name]: value }, { crash: value }, { partition: { into: 'n1' } }] }, 1);
// @ts-expect-error
simulate(undefined, { name, faults: [{ at: '1s', partiton: 'leeder' }] }, 1);`,
  });
  const tsc = path.join(TOP, 'node_modules/@typescript/native/bin/tsc');
  const flags =
    '--ignoreConfig --noEmit --strict --skipLibCheck --module nodenext faults.mts'.split(' ');
  expect(spawnSync(process.execPath, [tsc, ...flags], { cwd, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stdout: '',
  });
});
