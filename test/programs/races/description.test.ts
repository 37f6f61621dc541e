/** Proves how a finding words its differences, and which statements and lines of code it shows. */
import { expect, test } from 'vitest';
import { describeFinding } from '../../../packages/programs/src/run/races/findings.ts';
import { pointAt } from '../../../packages/programs/src/run/races/statements.ts';
import { added, executed, trial, updated } from './trial.ts';

const difference = (aspect, found = [], expected = [], path = 'items') => ({
  table: 'items',
  path,
  aspect,
  found,
  expected,
});

function finding(failed, differences = [difference('value')], schedule = {}, cause = 'state') {
  const race = { kind: 'twice', steps: [{ name: 'buy' }] };
  return describeFinding(
    race,
    {},
    { ...failed, schedule: { ...failed.schedule, ...schedule } },
    { cause, differences, nearest: trial('ok ok', [{ ...added('groups', {}), expires: false }]) },
  );
}

function shown(texts, held = 0) {
  const statements = executed(...texts);
  const interference = held && { at: pointAt(statements[held], statements) };
  return finding(trial('ok ok', [], statements), undefined, { interference }).statements;
}

test.each([
  ['rows', ['+2'], ['+1'], '2 new rows instead of 1'],
  ['rows', ['-1'], ['-2'], '1 removed row instead of 2'],
  ['rows', [], ['-1'], 'no removed row instead of 1 removed row'],
  ['rows', ['+1'], ['-2'], '1 new row instead of 2 removed rows'],
  ['repeats', [''], [], 'new rows have the same value'],
  ['removed', ['', ''], [''], '2 values are removed instead of 1'],
  ['value', ['1', '1'], ['1', '2'], '1 instead of 2'],
  ['value', ['1', '*', '3'], ['1'], '1 and a value and 3 instead of 1'],
  ['value', ['1', '2', '3', '4'], [], '4 values instead of no change'],
  ['value', [], ['x'.repeat(61)], `no change instead of ${'x'.repeat(59)}…`],
])('a difference in the aspect %s, %j against %j', (aspect, found, expected, text) => {
  const { differences } = finding(trial('ok ok', []), [difference(aspect, found, expected)]);
  expect(differences.slice(1)).toEqual([`items: ${text}`]);
});

test('a finding has a refusal, three new rows and eight differences', () => {
  const rows = [1, 2, 3, 4].map((id) => added('items', { id }));
  const failed = trial('refused ok', [added('users', {}), updated('items', {}, {}), ...rows]);
  const withAmounts = (count) =>
    finding(failed, [
      ...Array(count).fill(difference('amount', ['+1'], ['+2'], 'items.n')),
      difference('rows', ['+4'], ['+1']),
    ]).differences;
  const lines = [
    'At once, the first is refused: ',
    'Compared with sending the same requests one after the other:',
    'items: 4 new rows instead of 1',
    ...[1, 2, 3].map((id) => `  {"id":${id}}`),
    ...Array(7).fill('items.n: +1 instead of +2'),
  ];
  expect(withAmounts(7)).toEqual(lines);
  expect(withAmounts(9)).toEqual([...lines, 'and 2 more differences']);
});

test('a crash is shown with its first four lines', () => {
  const crashed = { ...trial('ok unknown', []), crash: 'shop-1 threw\na\nb\nc\nd' };
  expect(finding(crashed, [], {}, 'crash').differences).toEqual(['shop-1 threw', 'a', 'b', 'c']);
});

const [READ, WRITE, UNRELATED] = [
  'SELECT n FROM items',
  'UPDATE items SET n = 1',
  'SELECT 1 FROM users',
];

test('up to 30 statements are all shown, without results that repeat them', () => {
  const statements = shown([
    { text: 'begin', result: 'BEGIN' },
    { text: 'BZPOPMIN jobs', sender: 'worker' },
    ...Array.from({ length: 29 }, (_, at) => `${UNRELATED} LIMIT ${at}`),
  ]);
  expect(statements.map(({ result }) => result)).toEqual(['', ...Array(29).fill('OK')]);
});

test('of more statements, unrelated reads are only counted, unless they matter to the order', () => {
  const statements = shown(
    [
      ...Array(25).fill(`2: ${UNRELATED}`),
      ...Array(4).fill(UNRELATED),
      { text: `2: ${UNRELATED}`, hasWaited: true },
      { text: UNRELATED, isError: true },
      `${UNRELATED} FOR UPDATE`,
      READ,
    ],
    27,
  );
  expect(statements.map(({ event }) => event)).toEqual([27, 29, 30, 31, 32]);
  expect(statements.map(({ leftOut }) => leftOut)).toEqual([2, 25, 1, 0, 0]);
});

test.each([
  [29, [4]],
  [28, [3, 4]],
  [27, [2, 3, 4]],
  [26, [0, 2, 3, 4]],
])('beside %i writes to the differing table, the statements %j are shown', (writes, events) => {
  const others = [READ, `2: ${READ}`, 'DELETE FROM users', READ, 'BEGIN'];
  const statements = shown([...others, ...Array(writes).fill(WRITE)]);
  expect(statements.slice(0, -writes).map(({ event }) => event)).toEqual(events);
});

test('a statement has the line of code that sends the fewest other statements', () => {
  const linesOf = (...stacks) =>
    shown(stacks.map((lines, at) => ({ text: [READ, WRITE, UNRELATED][at], lines }))).map(
      ({ line }) => line,
    );
  const helper = 'db.js:1';
  expect(linesOf([helper, 'a.js:1'], [helper, 'a.js:2'], [helper])).toEqual([
    'a.js:1',
    'a.js:2',
    helper,
  ]);
  expect(linesOf([helper], [helper], [])).toEqual([helper, helper, null]);
  expect(linesOf([helper], [helper], [helper])).toEqual([null, null, null]);
});

test('of a polling loop, the first and the last read are shown', () => {
  expect(shown(Array(9).fill(READ)).map(({ leftOut }) => leftOut)).toEqual([0, 7]);
});

test('a number that should have been cleared is shown by its value', () => {
  const differences = [difference('amount', ['-1']), difference('value', ['2'], ['null'])];
  expect(finding(trial('ok ok'), differences).differences[1]).toBe('items: 2 instead of null');
});

test.each([
  ['ok', 1, ['+2'], ['+1'], /takes effect again.*one request/],
  ['ok', 1, [], ['+1'], /leaves wrong data/],
  ['refused', 0, ['+1'], [], /stays half done.*The retry fails.*no request at all/],
])(
  'a retry that is %s, against %i requests, with the rows %j',
  (answer, count, found, rows, text) => {
    const failed = trial(`unknown ${answer}`, [], executed(WRITE));
    failed.schedule.interference = { type: 'cut', at: pointAt(failed.statements[0], []) };
    const failure = {
      nearest: { changes: [], replies: Array(count) },
      differences: [difference('rows', found, rows)],
    };
    const described = describeFinding(
      { kind: 'retry', steps: [{ name: 'pay' }] },
      {},
      failed,
      failure,
    );
    expect(`${described.headline} ${described.differences}`).toMatch(text);
    expect(described.statements[0].result).toBe('OK (this answer is lost)');
  },
);

test('a key of Redis that misses a write is called stale', () => {
  const stale = { ...difference('value', [], ['*'], 'groups[]'), table: 'groups' };
  expect(finding(trial('ok ok', []), [stale]).differences[1]).toBe(
    'groups[]: the key is stale: it lacks a value, which it gets when the requests are sent in turn',
  );
});
