/** Proves that a protocol's verdict claims what was checked: no more, and no less. */
import assert from 'node:assert';
import * as fc from 'fast-check';
import { simulate } from 'seedraft';
import { checkLinearizability, kv, queue, register } from 'seedraft/check';
import { describe, expect, test } from 'vitest';
import { checkAgainstModel, NOTHING_TO_CHECK, violation } from '../../../sim/src/index.ts';
import { pings, play, SWARM, seeds, watching } from './play.ts';
import { DATA_TYPES, oneServer } from './stores.ts';

const resultOf = (options, time = '500ms') =>
  simulate({ protocol: pings(options) }, { name: 'calm', workload: { for: time } }, 1);
const asking = (operation) => ({ workload: () => ({ next: () => operation }) });
const replying = (reply) => ({
  ...asking({ f: 'read' }),
  member: () => ({
    state: () => 0,
    step: ({ request }) => request && reply && { replies: [{ request: request.id, ...reply }] },
  }),
});

test.each([
  [{}, 'pass'],
  [{ output: 1, refused: 'busy' }, 'violation'],
  [{ result: 1 }, 'violation'],
  [{ refused: 'busy', output: undefined }, 'inconclusive'],
  [undefined, 'inconclusive'],
])('members that reply %j get the verdict %s', (reply, verdict) => {
  expect(resultOf(replying(reply)).verdict).toBe(verdict);
});

test('an undefined output is checked as null', () => {
  expect(resultOf({ ...replying({ output: undefined }), model: register(1) }).rule).toBe('LIN');
});

test.each([
  ['a message', () => 'wrong', 'violation'],
  ['a violation that is not thrown', () => violation('watch', 'wrong'), 'violation'],
  ['an assertion', () => assert.equal(1, 2), 'violation'],
  ['a promise', async () => assert.fail(), 'mistake'],
])('%s in a rule or in history is no pass', (_, check, verdict) => {
  expect(resultOf(watching(check)).verdict).toBe(verdict);
  expect(resultOf({ ...asking({ f: 'read' }), history: check }).verdict).toBe(verdict);
});

test('false is refused with both remedies, from check, end and history', () => {
  const ending = (end) => ({ rules: [{ name: 'end', definition: '', watch: () => ({ end }) }] });
  const uses = [watching, ending, (history) => ({ ...asking({ f: 'read' }), history })];
  for (const use of uses) {
    expect(resultOf(use(() => false))).toMatchObject({
      verdict: 'mistake',
      reason: expect.stringMatching(/returned false.*return a message.*NOTHING_TO_CHECK/),
    });
    for (const answer of [true, undefined, NOTHING_TO_CHECK])
      expect(resultOf(use(() => answer)).verdict).toBe('pass');
  }
});

test('a pass lists what it did not test, and suggests the names that were meant', () => {
  const { verdict, untested, warnings } = resultOf(
    {
      ...watching(() => NOTHING_TO_CHECK),
      ...asking({ f: 'read', readonly: true }),
      recover: 1,
      sometimes: [],
      without: ['partitions'],
    },
    '200ms',
  );
  expect(verdict).toBe('pass');
  expect(untested.map(({ sentence }) => sentence)).toEqual([
    'the moment "third tick" was never reached',
    'the rule watch never had anything to check',
    ...['recover', 'sometimes', 'partitions', 'readonly'].map(
      (name) => `the option ${name} was ignored`,
    ),
  ]);
  expect(warnings.map((text) => /mean (\w+)/.exec(text)[1])).toEqual([
    'recovers',
    'moments',
    'partition',
    'readOnly',
  ]);
});

test.each([
  [({ name }) => ({ send: [{ to: name, message: { type: 'Ping' } }] }), 'to itself'],
  [({ suffers }) => void suffers('mail'), 'add it to the option faults'],
  [() => void new Date(0).getHours(), 'time zone'],
])('a likely mistake of a member is a warning: %#', (step, warning) => {
  const member = (ports) => ({ state: () => 0, step: () => step(ports) });
  expect(resultOf({ member }).warnings).toEqual([expect.stringContaining(warning)]);
});

describe('histories', () => {
  test.each(Object.keys(DATA_TYPES))(
    'of a correct %s are decided, despite unknown outcomes',
    (name) => {
      const results = seeds(20).map((seed) => play(oneServer(DATA_TYPES[name]), SWARM, seed));
      expect(results.map(({ verdict }) => verdict)).toEqual(results.map(() => 'pass'));
      expect(Math.max(...results.map(({ operations }) => operations.info))).toBeGreaterThan(50);
    },
  );

  test('of a store that loses appends are decided too', () => {
    const verdicts = seeds(12).map(
      (seed) => play(oneServer(DATA_TYPES.store, true), SWARM, seed).verdict,
    );
    // The linearizability check has a budget, so a few histories are inconclusive.
    const decided = verdicts.filter((verdict) => verdict !== 'inconclusive');
    expect(new Set(decided)).toEqual(new Set(['pass', 'violation']));
    expect(decided.length).toBeGreaterThanOrEqual(10);
  });

  const text = fc.constantFrom('a', 'b', 'ab', 'c;', 'd;');
  const ofKey = fc.record({ key: fc.constant('k'), value: text, expected: text });
  test.each([
    ['texts', kv(), ['get', 'get', 'put', 'append', 'append'], ofKey],
    ['texts with cas', kv(), ['get', 'put', 'append', 'append', 'cas', 'delete'], ofKey],
    ['lists', register(), ['read', 'append'], fc.nat(4)],
    ['a queue', queue(), ['enqueue', 'dequeue'], fc.nat(9)],
  ])('of %s get the verdict of the complete search', async (_, model, names, input) => {
    const verdicts = new Set();
    const step = fc.record({
      f: fc.constantFrom(...names),
      input,
      early: fc.nat(25),
      late: fc.nat(25),
      fate: fc.nat(5),
    });
    const agrees = (steps) => {
      let state = model.initial();
      // Fate 0 is acknowledged but lost, 1 is unknown and lost, and 2 is unknown but applied.
      const history = steps.map(({ early, late, fate, ...asked }, process) => {
        const output = model.expects(state, asked);
        if (fate > 1) state = model.step(state, asked);
        const end =
          fate === 1 || fate === 2
            ? { returned: Infinity }
            : { output, returned: 10 * process + late + 1 };
        return { ...asked, process, invoked: 10 * process - early, ...end };
      });
      const { verdict } = checkLinearizability(history, model);
      verdicts.add(verdict);
      const reduced = model.withFewerStates?.(history);
      if (reduced)
        expect(checkLinearizability(reduced.operations, reduced.model).verdict).toBe(verdict);
      if (verdict === 'ok') expect(checkAgainstModel(model, history).verdict).toBe('pass');
      else expect(() => checkAgainstModel(model, history)).toThrow('not linearizable');
    };
    await fc.assert(fc.property(fc.array(step, { minLength: 4, maxLength: 8 }), agrees), {
      seed: 1,
      numRuns: 300,
    });
    expect(verdicts).toEqual(new Set(['ok', 'illegal']));
  });
});
