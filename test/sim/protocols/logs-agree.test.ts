/**
 * Proves that the rule `logsAgree` finds every kind of conflict between members' logs at a bounded
 * cost per step, and that the diagnosis of a failed rule points to the log entry at fault.
 */

import { describe, expect, test } from 'vitest';
import {
  defineProtocol,
  logsAgree,
  NOTHING_TO_CHECK,
  record,
  run,
} from '../../../sim/src/index.ts';
import { planOf, watching } from './play.ts';

/** A protocol in which each member applies its nth edit function to its state at its nth Tick. */
const editing = (edits, options) =>
  defineProtocol({
    name: 'logs',
    members: 2,
    messages: ['Unused'],
    member({ name }) {
      const state = { log: [] };
      let ticks = 0;
      return {
        state: () => state,
        step({ type, at }) {
          if (type === 'Tick') edits[name]?.[ticks++]?.(state);
          return { deadline: at + 10 };
        },
      };
    },
    ...options,
  });
const scheduled = (own, schedule) =>
  planOf(own, { workload: { kind: 'protocol' }, liveness: false, schedule });
const ticksOf = (edits) =>
  Object.entries(edits).flatMap(([name, all]) => all.map(() => `tick ${name}`));
const diagnosisOf = (edits, options) => {
  const own = editing(edits, options);
  return record(scheduled(own, ticksOf(edits)), { own }).recording.header.diagnosis;
};
const push =
  (...entries) =>
  ({ log }) =>
    log.push(...entries);

/** Drives the rule without a simulator. */
function watcher() {
  const rule = logsAgree((log) => log).watch();
  const after = (type) => (member, state) =>
    rule.check({ members: [{ name: member, state }] }, { type, member });
  return { step: after('step'), crash: after('crash') };
}
const numbers = (length) => Array.from({ length }, (_, n) => ({ n }));
const sparse = (entries) => Object.assign([], entries);

describe('logsAgree', () => {
  test.each([
    ['lists', ['a', 'b'], ['a', 'c'], 1],
    ['lists with holes', sparse({ 3: 'b' }), sparse({ 1: 'a', 3: 'c' }), 3],
    ['a Map and an object', new Map([[7, 'b']]), { 7: 'c' }, 7],
    ['Maps by name', new Map([['x', 'b']]), new Map([['x', 'c']]), '"x"'],
    ['a compacted log', { entries: ['a', 'b'], first: 1 }, { entries: ['c'], first: 2 }, 2],
  ])('finds a conflict in %s', (_, one, other, index) => {
    const { step } = watcher();
    step('n1', one);
    expect(() => step('n2', other)).toThrow(
      `n2 has committed "c" at index ${index}, but n1 had committed "b" there`,
    );
  });

  test.each([
    [null, 0],
    [{ a: 1 }, { a: 1, b: 2 }],
    [{ a: 1, b: 2 }, { a: 1 }],
    [[1], [1, 2]],
    [{}, new Map([[1, 2]])],
    [new Set([1]), new Set([2])],
    [new Date(1), new Date(2)],
    [Uint8Array.of(1), Uint8Array.of(2)],
  ])('tells %o from %o', (one, other) => {
    const { step } = watcher();
    step('n1', [one]);
    expect(() => step('n2', [other])).toThrow('at index 0');
  });

  test('accepts equal values, uncommitted entries, and logs that become shorter', () => {
    const { step, crash } = watcher();
    const entry = { a: Number.NaN, b: Buffer.of(1), c: new Set([1, 2]), d: undefined };
    const alike = { c: new Set([2, 1]), b: Uint8Array.of(1), a: Number.NaN };
    expect(step('n1', null)).toBe(NOTHING_TO_CHECK);
    expect(step('n1', [entry, 'b', 'c'])).toBe(true);
    expect(step('n1', [entry, 'b', 'c'])).toBe(NOTHING_TO_CHECK);
    expect(step('n2', { entries: [alike, 'x'], last: 0 })).toBe(true);
    expect(step('n3', { entries: new Map([[1, 'x']]), last: 0 })).toBe(NOTHING_TO_CHECK);
    expect(step('n1', { entries: ['c'], first: 2 })).toBe(NOTHING_TO_CHECK);
    crash('n1');
    expect(step('n1', [entry])).toBe(true);
    expect(() => step('n1', [entry, 'x'])).toThrow('but it had committed "b" there');
  });

  test('finds a replaced entry near the end of a long log at once', () => {
    const { step } = watcher();
    const log = numbers(5000);
    step('n1', log);
    log[4900] = { n: -1 };
    expect(() => step('n1', log)).toThrow('at index 4900');
  });

  test.each([
    ['list', (entries) => entries],
    ['Map', (entries) => new Map(entries.entries())],
  ])('reads few entries of a long %s per step, and still finds any change', (_, logOf) => {
    let reads = 0;
    const entries = numbers(1000).map(({ n }) => ({
      get n() {
        reads += 1;
        return n;
      },
    }));
    const log = logOf(entries);
    const [running, crashing] = [watcher(), watcher()];
    crashing.step('n1', log);
    running.step('n1', log);
    const steps = () => numbers(500).forEach(() => void running.step('n1', log));
    reads = 0;
    steps();
    expect(reads / 500).toBeLessThanOrEqual(4);

    entries[3].changed = true;
    expect(steps).toThrow('at index 3');
    expect(() => crashing.crash('n1')).toThrow('at index 3');
  });

  test('finds a change in the last step of a schedule', () => {
    const edits = { n1: [({ log }) => log.push(...numbers(100)), ({ log }) => (log[3].n = -1)] };
    const { headline } = diagnosisOf(edits, { rules: [logsAgree(({ log }) => log)] });
    expect(headline).toBe(
      'n1 has committed {"n":-1} at index 3, but it had committed {"n":3} there',
    );
  });

  test.each([
    [undefined, 'logsAgree needs a function'],
    [() => 3, 'returned 3. Return a list'],
    [({ log, comit }) => ({ entries: log, last: comit }), 'with two integers'],
  ])('refuses the function %s', (committed, reason) => {
    const own = editing({}, { rules: [logsAgree(committed)] });
    const play = () => {
      throw new Error(run(scheduled(own, ['tick n1']), { own }).reason);
    };
    expect(play).toThrow(reason);
  });

  test("a conflict is explained by both members' entries, even in a compacted log", () => {
    const commit = (state) => Object.assign(state, { last: 2 });
    const edits = {
      n1: [push({ term: 1 }, { term: 2 }), commit, push({ term: 2 })],
      n2: [(state) => Object.assign(state, { first: 2 }), push({ term: 3 }, { term: 3 }), commit],
    };
    const rule = logsAgree(({ log, first = 1, last = 0 }) => ({ entries: log, first, last }));
    const { subject, steps, states } = diagnosisOf(edits, { rules: [rule] });
    expect(subject).toBe('index 2');
    expect(steps.map(({ why }) => why)).toEqual([
      'the deadline of n1 passes: `log[1]` nothing → {"term":2}',
      'the deadline of n1 passes, and then index 2 is committed as {"term":2}',
      'the deadline of n2 passes: `log[0]` nothing → {"term":3}',
      'the deadline of n2 passes, and then index 2 is committed as {"term":3}',
    ]);
    expect(states[0]).toMatchObject({
      labels: ['n1', 'n2'],
      rows: [{ path: 'entry.term', values: ['2', '3'] }],
    });
  });
});

test.each([
  ['n1 has term 5 at index 1, and n2 term 6', [5, 9], [6, 9], 'log[0]'],
  ['n1 has term 5 at index 1, and n2 term 6', [9, 5], [9, 6], 'log[1]'],
  ['n1 has term 5 at index 1, and n2 term 6', [7, 5], [8, 6], 'log[1]'],
  ['n1 has term 2 at index 1, and n2 term 3', [2, 2, 2, 2], [3, 3, 3, 3], 'log[0]'],
  ['n1 and n2 differ in operation 2', [1, 5, 9], [1, 6, 9], 'log[1]'],
  ['n1 and n2 both lead in view 1', [7, 8], [7, 8], null],
  ['n1 has lost term 5 at index 1', [5, 9], [], 'log[0]'],
  ['n1 is wrong at index 1', [5, 9], [], 'log[1]'],
])('the diagnosis of "%s" with terms %j and %j points to %s', (message, one, other, subject) => {
  const editsOf = (terms) => terms.map((term) => push({ term }));
  const isDone = ({ members: [n1, n2] }) =>
    n1.state?.log.length === one.length && n2.state?.log.length === other.length;
  const edits = { n1: editsOf(one), n2: editsOf(other) };
  const rules = watching((view) => !isDone(view) || message);
  expect(diagnosisOf(edits, rules).subject).toBe(subject);
});
