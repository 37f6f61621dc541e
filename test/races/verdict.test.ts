/** Proves, without servers, how changed rows are compared. */
import { expect, test } from 'vitest';
import { tellingOf } from '../../packages/programs/src/run/races/findings.ts';
import { rankOf, Sequences } from '../../packages/programs/src/run/races/verdict.ts';
import { added, removed, trial, updated } from './trial.ts';

function judge(inTurn, atOnce) {
  const sequences = new Sequences(true);
  for (const one of inTurn) sequences.add(one);
  return sequences.judge(atOnce);
}

test('a token that works twice is a finding, although the rows look as they do in turn', () => {
  const reset = (outcomes, hash) =>
    trial(outcomes, [updated('users', { hash: 'old' }, { hash }), removed('tokens', { id: 1 })]);
  const inTurn = [reset('ok refused', 'a'), reset('ok refused', 'b')];
  expect(judge(inTurn, reset('ok ok', 'c'))).toMatchObject({
    cause: 'both succeed',
    differences: [],
  });
  expect(judge(inTurn, reset('refused ok', 'c'))).toBeNull();
});

test('two deletions of one row may both succeed', () => {
  const deletion = (outcomes) => trial(outcomes, [removed('tokens', { id: 1 })]);
  expect(judge([deletion('ok refused')], deletion('ok ok'))).toBeNull();
});

test('new ids may differ, but a reference to an old row in place of the new one shows', () => {
  const order = (id, cart) =>
    trial('ok ok', [
      added('carts', { id }, { id: 'carts' }),
      added('lines', { cart }, { cart: 'carts' }),
    ]);
  const inTurn = [order(5, 5), order(6, 6)];
  expect(judge(inTurn, order(7, 7))).toBeNull();
  expect(judge(inTurn, order(7, 3)).differences).toMatchObject([
    { path: 'lines.cart', found: ['3'], expected: ['a new carts'] },
  ]);
});

test('a request without an answer may have taken effect, or not', () => {
  const payment = added('payments', { state: 'paid' });
  const inTurn = [trial('ok ok', [payment, payment]), { ...trial('ok', [payment]), order: [0] }];
  expect(judge(inTurn, trial('ok unknown', [payment, payment]))).toBeNull();
  expect(judge(inTurn, trial('ok unknown', [payment]))).toBeNull();
  expect(judge(inTurn, trial('ok refused', [payment, payment]))).not.toBeNull();
});

test('a table whose number of rows varies in turn is not compared at all', () => {
  const logged = (...rows) =>
    trial(
      'ok ok',
      rows.map((row) => added('log', row)),
    );
  const inTurn = [logged({ job: 'mail' }), logged({ job: 'mail' }, { job: 'mail' })];
  expect(judge(inTurn, logged({ error: 'late' }))).toBeNull();
});

test.each([
  ['as large as a time in seconds', (more) => 1_500_000_000 + more],
  ['kept as text', (more) => (10 + more).toFixed(2)],
  ['of the type money', (more) => `$1,0${10 + more}.00`],
])('a lost update shows in a balance that is %s', (_, balanceOf) => {
  const deposit = (from, to) =>
    trial('ok ok', [updated('accounts', { balance: balanceOf(from) }, { balance: balanceOf(to) })]);
  expect(judge([deposit(0, 10), deposit(10, 20)], deposit(20, 25))?.differences).toMatchObject([
    { path: 'accounts.balance', found: ['+5'], expected: ['+10'] },
  ]);
});

test.each([
  ['seen', 1_798_761_700],
  ['expiresAt', 1_950_000_000],
])('a time that moves is no change: %s', (column, time) => {
  const change = updated('sessions', { [column]: time }, { [column]: time + 2 });
  expect(trial('ok', [change]).facts.size).toBe(0);
});

test('a finding leaves out the columns of a row too many, and the value beside an amount', () => {
  const payment = added('payments', { state: 'paid' });
  const stock = (left) => updated('items', { left: 9 }, { left });
  const { differences } = judge(
    [trial('ok ok', [payment, stock(8)])],
    trial('ok ok', [payment, payment, stock(7)]),
  );
  expect(tellingOf(differences).map(({ aspect, path }) => `${aspect} ${path}`)).toEqual([
    'rows payments',
    'amount items.left',
  ]);
});

test.each([
  [
    'JSON in a text',
    [updated('t', { a: '{"n":0.1}' }, { a: '{"n":0.3}' })],
    { 'value t.a.n': '0.3', 'amount t.a.n': '+0.2' },
  ],
  [
    'a text that only begins like JSON',
    [updated('t', { a: 1 }, { a: '[x' })],
    { 'value t.a': '"[x"' },
  ],
  [
    'a list',
    [updated('t', { a: [1, 1, 2] }, { a: [3, 2, 1] })],
    { 'value t.a[]': '3', 'removed t.a[]': '' },
  ],
  [
    'an object with ids as keys',
    [updated('t', { a: { u1: true } }, { a: { u2: null } })],
    { 'value t.a.*': 'null', 'removed t.a.*': '' },
  ],
  [
    'new times',
    [updated('t', { a: null }, { a: ['2027-01-01 10:00', 1_798_761_700_000, '1798761700000000'] })],
    { 'value t.a[]': 'a time,a time,a time', 'removed t.a': '' },
  ],
  [
    'a foreign key',
    [{ ...updated('t', { a: 1 }, { a: 2 }), ids: { a: 'u' } }],
    { 'value t.a': '2' },
  ],
  ['a replaced row', [removed('t', { a: 1 }), added('t', { a: 2 })], { 'value t.a': '2' }],
  [
    'new ids, which are recognised in other columns only if they are long',
    [
      added('t', { id: 'abcdefgh' }, { id: 't' }),
      added('t', { id: 'abcdefg' }, { id: 't' }),
      added('t', { id: null }, { id: 't' }),
      updated('u', {}, { a: 'abcdefgh', b: 'abcdefg' }),
    ],
    {
      'rows t': '+3',
      'value t.id': 'a new t,a new t,null',
      'value u.a': 'a new t',
      'value u.b': '"abcdefg"',
    },
  ],
  [
    'new rows with the same number',
    Array(2).fill(added('t', { a: 'No. 7', b: 'x', c: 1 }, { c: 'u' })),
    {
      'rows t': '+2',
      'value t.a': '"No. 7","No. 7"',
      'repeats t.a': '',
      'value t.b': '"x","x"',
      'value t.c': '1,1',
    },
  ],
  [
    'old rows with the same number',
    Array(2).fill(updated('t', {}, { a: 7 })),
    { 'value t.a': '7,7' },
  ],
])('the facts about %s', (_, changes, expected) => {
  const facts = [...trial('ok', changes).facts].map(([key, { values }]) => [key, values.join()]);
  expect(Object.fromEntries(facts)).toEqual(expected);
});

test('two new rows must not share a number that differs in sequential trials', () => {
  const bills = (...numbers) =>
    trial(
      'ok ok',
      numbers.map((number) => added('bills', { number })),
    );
  expect(judge([bills(1, 2), bills(3, 4)], bills(5, 5)).differences).toMatchObject([
    { aspect: 'repeats' },
  ]);
  expect(judge([bills(1, 1), bills(2, 2)], bills(3, 4))).toBeNull();
  expect(judge([bills(1, 2), bills(3, 4)], bills(5, null)).differences).toMatchObject([
    { found: ['*', 'null'] },
  ]);
});

test('two requests may both succeed if they write only times and nulls', () => {
  const logOut = (outcomes) =>
    trial(outcomes, [updated('users', { token: 'a' }, { token: null, left: '2027-01-01 10:00' })]);
  expect(judge([logOut('ok refused')], logOut('ok ok'))).toBeNull();
});

test.each(['judge', 'judgeRetry'])(
  '%s lets both requests fail, if they leave no trace',
  (method) => {
    const sequences = new Sequences(true);
    sequences.add(trial('ok ok', [added('orders', {})]));
    expect(sequences[method](trial('refused refused', []))).toBeNull();
    expect(sequences[method](trial('refused refused', [added('carts', {})])).cause).toBe('state');
    expect(sequences[method](trial('refused ok', [])).cause).toBe('state');
  },
);

test('failures are ranked by their cause, and then by what differs', () => {
  const ranks = (cause, ...aspects) =>
    aspects.map((aspect) => rankOf({ cause, differences: aspect ? [{ aspect }] : [] }));
  expect(ranks('both succeed', 'amount', 'rows', null)).toEqual([0, 1, 2]);
  expect(ranks('crash', null)).toEqual([3]);
  expect(ranks('state', 'amount', 'rows', 'repeats', 'value')).toEqual([3, 4, 4, 5]);
});
