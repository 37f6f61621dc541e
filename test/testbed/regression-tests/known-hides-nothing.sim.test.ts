/**
 * A config can list failures that the user already knows about in `known`. Proves that such a
 * failure hides neither a different failure in the same step, nor an earlier wrong answer.
 */
import {
  assertFixed,
  defineMachine,
  defineProtocol,
  scenarioTests,
  simulate,
  table,
} from 'seedraft';
import { defineModel } from 'seedraft/check';
import { runCommands } from 'seedraft/fast-check';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { exercisedBy } from '../../../packages/testbed/src/campaign/exercised.ts';
import { defineScenario, scenarioToPlan } from '../../../sim/src/index.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { withoutFile } from '../without-file.ts';
import { Project } from './project.ts';

const project = new Project();
afterAll(() => project.remove());

const SHORT = { name: 'short', cluster: { voters: 1 }, workload: { clients: 1, for: '1s' } };
const CALLS = { name: 'calls', calls: Array(3).fill({ f: 'add' }) };
const FINDINGS = {
  first: { invariant: 'first' },
  throws: { invariant: 'throws', error: 'RangeError' },
  last: { invariant: 'last' },
  module: { rule: 'MACHINE.module-state' },
  rule: { rule: 'rule' },
  other: { rule: 'other' },
  model: { rule: 'LIN' },
  host: { rule: 'MACHINE.host' },
  exception: { error: 'RangeError' },
};

function fail(): never {
  throw new RangeError('full', { cause: new TypeError('no room') });
}

/**
 * Returns a config for a counter with the given `bugs`. They take effect from the third command on.
 * Only the bug `early` gives wrong answers from the first command on.
 */
function counter(hasTables: boolean, bugs: string[], known: string[]) {
  const strikes = (bug, { count }) => count >= 3 && bugs.includes(bug);
  let runs = 0;
  const machine = defineMachine({
    state: () => ({ count: 0, note: 0, ...(hasTables && { rows: table() }) }),
    commands: {
      add(state) {
        state.count += 1;
        if (strikes('exception', state)) fail();
        if (strikes('module', state)) state.note = ++runs;
        if (strikes('host', state)) state.note = new Date(0).getHours();
        return strikes('model', state) || bugs.includes('early') ? -1 : state.count;
      },
    },
    invariants: {
      first: (state) => !strikes('first', state),
      throws: (state) => !strikes('throws', state) || fail(),
      last: (state) => !strikes('last', state),
    },
  });
  const rules = {
    rule: ({ after }) => !strikes('rule', after),
    other: ({ after }) => !strikes('other', after),
  };
  return {
    machine,
    ...(hasTables && { rules }),
    workload: () => ({ next: () => ({ f: 'add' }) }),
    model: { state: () => ({ count: 0 }), commands: { add: (state) => ++state.count } },
    known: known.map((bug) => ({ ...FINDINGS[bug], reason: 'later' })),
  };
}

const COMMON = ['first', 'throws', 'last', 'module'];

describe.each([
  ['calls on tables', true, CALLS, [...COMMON, 'rule', 'other', 'model']],
  ['a cluster with tables', true, SHORT, [...COMMON, 'rule', 'other', 'model']],
  ['a replayed machine', false, SHORT, [...COMMON, 'host', 'model']],
  ['sampled checks', false, { ...SHORT, checks: 'sampled' }, ['first', 'last', 'model']],
])('in %s', (_, hasTables, scenario, bugs) => {
  const found = (old, fresh) => simulate(counter(hasTables, [old, fresh], [old]), scenario, 1);

  test.each(bugs)('the known bug "%s" hides no other of its step', (old) => {
    // Do not combine the bugs `module` and `host`. `module` makes any two executions differ, so it
    // masks the difference that `host` causes.
    const isIndependent = (one) => [one, old].sort().join() !== 'host,module';
    for (const fresh of bugs.filter(isIndependent))
      expect(found(old, fresh).identity, fresh).toMatchObject(FINDINGS[fresh]);
  });

  test.each([...bugs, 'exception'])('the known bug "%s" hides no earlier answer', (old) => {
    expect(found(old, 'early').rule).toBe('LIN');
  });

  test('a known exception is the only finding of its run, and shows its cause', () => {
    expect(found('exception', 'exception').sentence).toContain(
      'full, caused by TypeError: no room',
    );
  });
});

test('a search finds the second invariant, and counts both once they are known', () => {
  const search = (...known) => simulate(counter(true, ['first', 'last'], known), SHORT, '1+search');
  expect(search('first').identity).toMatchObject(FINDINGS.last);
  expect(search('first', 'last')).toMatchObject({
    verdict: 'pass',
    known: [FINDINGS.first, FINDINGS.last],
  });
});

test('runCommands checks the answers before a known finding', () => {
  const play = (...bugs) =>
    runCommands(counter(false, bugs, ['first']), Array(3).fill({ ask: 0, draws: [] }));
  expect(play('first')).toEqual([]);
  expect(() => play('first', 'early')).toThrow('not linearizable');
  expect(() => play('first', 'model')).toThrow('not linearizable');
});

test.each([1, 2, 3])('among equal calls in flight, only a wrong answer fails, seed %i', (seed) => {
  const busy = { name: 'busy', workload: { clients: 8, rate: 500, for: '1s' } };
  for (const hasTables of [false, true]) {
    const ruleOf = (...bugs) => simulate(counter(hasTables, bugs, ['first']), busy, seed).rule;
    expect([ruleOf('first'), ruleOf('first', 'model')]).toEqual(['MACHINE', 'LIN']);
  }
});

/**
 * Returns a config whose query has a bug that is listed in `known`. Once the count reaches 3, the
 * query breaks a rule (with tables) or changes the state (without tables).
 */
function queried(hasTables: boolean, error: number) {
  const commands = { add: (state) => ++state.count };
  const machine = defineMachine({
    state: () => ({ count: 0, note: 0, ...(hasTables && { rows: table() }) }),
    commands,
    queries: {
      get(state) {
        if (state.count < 3) return state.count;
        if (!hasTables) state.note += 1;
        return state.count + error;
      },
    },
  });
  const rules = { rule: ({ before, after }) => after.count < 3 || before.count < after.count };
  return {
    machine,
    ...(hasTables && { rules }),
    workload: () => ({ next: ({ id }) => ({ f: id % 2 === 0 ? 'get' : 'add' }) }),
    model: { state: () => ({ count: 0 }), commands, queries: { get: ({ count }) => count } },
    known: [{ rule: hasTables ? 'rule' : 'MACHINE.query', reason: 'later' }],
  };
}

test.each([false, true])(
  "a query's known finding does not hide its answer, tables: %s",
  (tables) => {
    const busy = { name: 'busy', workload: { clients: 8, rate: 500, for: '1s' } };
    const calls = { name: 'calls', calls: [...CALLS.calls, { f: 'get' }] };
    for (const scenario of [SHORT, busy, ...(tables ? [calls] : [])]) {
      const config = queried(tables, 0);
      expect(simulate(config, scenario, 1).identity.rule).toBe(config.known[0].rule);
      expect(simulate(queried(tables, 1000), scenario, 1).rule).toBe('LIN');
    }
  },
);

test('runCommands checks the answer of a query with a known finding', () => {
  const play = (error) => runCommands(queried(false, error), Array(6).fill({ ask: 0, draws: [] }));
  expect(play(0)).toEqual([]);
  expect(() => play(1)).toThrow('not linearizable');
});

function fullClass(third: number, model = {}) {
  const add = { apply: (count) => ({ state: count + 1, output: count + 1 }) };
  const counts = defineModel({ name: 'count', initial: 0, operations: { add } });
  return {
    machine() {
      let count = 0;
      return {
        apply: () => (++count === 3 ? third : count),
        query: () => null,
        snapshot: () => [count < 3 ? count : fail()].values(),
        restore([saved]) {
          count = saved;
        },
      };
    },
    workload: () => ({ next: () => ({ f: 'add', command: 'add' }) }),
    model: { ...counts, ...model },
    known: [{ error: 'RangeError', reason: 'later' }],
  };
}

test("a class's known finding hides no answer of its step", () => {
  expect(simulate(fullClass(3), SHORT, 1).identity).toMatchObject(FINDINGS.exception);
  expect(simulate(fullClass(-1), SHORT, 1).rule).toBe('LIN');
});

test('a known finding hides no model that throws or cannot decide', () => {
  expect(simulate(fullClass(3, { step: fail }), SHORT, 1).verdict).toBe('mistake');
  const { warnings } = simulate(fullClass(3, { refuses: () => 'too hard' }), SHORT, 1);
  expect(warnings.join()).toContain('could not be checked');
});

test('a known finding is blamed only for a fault that could still have struck', () => {
  const scenario = defineScenario({ ...SHORT, faults: [{ at: '500ms', snapshot: 'all' }] });
  const plan = scenarioToPlan(scenario, '1');
  const isBlamed = (duration: number, simulatedMicros: number, reason: string) => {
    const missedFaults = [{ ...plan.faults[0], reason }];
    const result = { verdict: 'violation', identity: FINDINGS.rule, simulatedMicros, missedFaults };
    const known = [{ ...FINDINGS.rule, reason: 'later' }];
    return (
      'isAfterKnown' in exercisedBy(scenario, { ...plan, duration }, result, known).writtenFaults[0]
    );
  };
  expect(isBlamed(900_000, 100_000, 'not due')).toBe(true);
  expect(isBlamed(400_000, 100_000, 'not due')).toBe(false);
  expect(isBlamed(900_000, 900_000, 'waiting')).toBe(false);
});

test('a regression test finds its bug behind another, even if both are known', () => {
  const before = process.cwd();
  process.chdir(project.write('fixed', { 'package.json': '{}' }));
  onTestFinished(() => process.chdir(before));
  const config = withoutFile(counter(true, ['first', 'last'], ['first', 'last']));
  const finding = { rule: 'MACHINE.invariant', invariant: 'last', operation: 'add' };
  for (const runs of [[], [{ scenario: SHORT, seeds: 1 }]])
    expect(() => assertFixed({ config, finding, runs })).toThrow('broke the invariant "last"');
});

test('what lies behind a known exception in every run counts as not tested', () => {
  const config = { ...counter(true, ['exception'], ['exception']), settled() {} };
  const scenario = { ...SHORT, faults: [{ at: '990ms', snapshot: 'all' }] };
  expect(scenarioTests(scenario, { config, seeds: 1, failOnUntested: true }).at(-1).run).toThrow(
    /snapshot at 990ms never struck: a known finding.*\n.*the rule settled/,
  );
});

test('a campaign whose runs all end at a known finding has not tested their end', () => {
  const config = counter(true, ['exception'], ['exception']);
  expect(scenarioTests(SHORT, { config, seeds: 1, failOnUntested: true }).at(-1).run).toThrow(
    "'check end of a run'",
  );
});

/** A protocol that logs each step, and whose rules `old` and `new` break at the given ms. */
function ticking(breaks: Record<string, number>, onBoot = () => {}) {
  const rules = Object.entries(breaks).map(([name, at]) => ({
    name,
    definition: 'None.',
    watch: () => ({ check: ({ now }) => now < at * 1000 || 'late' }),
  }));
  function member() {
    onBoot();
    const step = ({ at }) => {
      console.log('tick');
      return { deadline: at + 100 };
    };
    return { step, state: () => null };
  }
  const protocol = { name: 'ticking', members: 1, messages: ['None'], member, rules };
  return { protocol, known: [{ rule: 'old', reason: 'later' }] };
}

test('a run is repeated only if it meets a known finding, and logs each line once', () => {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {});
  onTestFinished(() => log.mockRestore());
  const scenario = { name: 'calm', workload: { for: '1s' } };
  const play = (config) => {
    log.mockClear();
    const { rule } = simulate(config, scenario, 1);
    return { rule, lines: log.mock.calls.flat() };
  };

  const onBoot = vi.fn();
  expect(play(ticking({ old: Infinity }, onBoot)).rule).toBe(null);
  expect(onBoot).toHaveBeenCalledOnce();

  const alone = play(ticking({ new: 600 }));
  expect([alone.rule, alone.lines.length > 4]).toEqual(['new', true]);
  expect(play(ticking({ old: 300, new: 600 }))).toEqual(alone);
});

test("a protocol's history meets its rule and its model after a known rule", () => {
  const protocol = defineProtocol({
    name: 'wrong',
    members: 1,
    messages: ['None'],
    member: () => ({
      step: (input) =>
        input.type === 'Request'
          ? { replies: [{ request: input.request.id, output: 1 }] }
          : undefined,
      state: () => null,
    }),
    workload: () => ({ next: () => ({ f: 'get', input: null }) }),
    model: defineModel({
      name: 'zero',
      initial: 0,
      operations: { get: { apply: () => ({ state: 0, output: 0 }) } },
    }),
    rules: [
      {
        name: 'old',
        definition: 'None.',
        watch: () => ({ check: ({ now }) => now < 500_000 || 'late' }),
      },
    ],
    history: () => 'the history is wrong',
  });
  expect(simulate({ protocol }, SHORT, 1).rule).toBe('old');
  const known = ['old', 'history'].map((rule) => ({ rule, reason: 'later' }));
  expect(simulate({ protocol, known }, SHORT, 1).rule).toBe('LIN');

  const rules = [{ name: 'old', definition: 'None.', watch: () => ({ end: () => 'late' }) }];
  const complete = { protocol: { ...protocol, rules }, known: [{ rule: 'old', reason: 'later' }] };
  expect(simulate(complete, SHORT, 1).rule).toBe('history');
});

test('replay, explain and shrink keep to the finding of their folder when known changes', async () => {
  const write = (known: string) =>
    project.write('protocol', {
      'short.json': JSON.stringify({ name: 'short', workload: { for: '1s' } }),
      'seedraft.config.ts': `
        const rules = ['old', 'new'].map((name) => ({ name, definition: 'None.', watch: () => ({ check: () => name + ' is broken' }) }));
        const member = () => ({ step() {}, state: () => null });
        export default { protocol: { name: 'two', members: 1, messages: ['None'], member, rules }, known: [${known}] };`,
    });
  const cwd = write("{ rule: 'old', reason: 'later' }");
  const failure = { code: 10, stdout: expect.stringContaining('new is broken') };
  expect(await runInProcess({ cwd }, 'run', 'short.json', '--seed', '1')).toMatchObject(failure);
  write('');
  for (const command of ['replay', 'explain', 'shrink'])
    expect(await runInProcess({ cwd }, command, 'runs/short-seed-1')).toMatchObject(failure);
});
