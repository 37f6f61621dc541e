/** Proves, without servers, how changed rows are compared and which orders are tried first. */
import { expect, test } from 'vitest';
import { tellingOf } from '../../packages/programs/src/run/races/findings.ts';
import { holdsOf } from '../../packages/programs/src/run/races/orders.ts';
import { factsOf } from '../../packages/programs/src/run/races/state.ts';
import { Sequences } from '../../packages/programs/src/run/races/verdict.ts';

const added = (table, after, ids = {}) => ({ table, before: null, after, ids });
const updated = (table, before, after) => ({ table, before, after, ids: {} });
const removed = (table, before) => ({ table, before, after: null, ids: {} });

const trial = (outcomes, changes, statements = []) => ({
  order: [0, 0],
  replies: outcomes.split(' ').map((outcome) => ({ outcome, status: null, reason: '' })),
  changes,
  facts: factsOf(changes, () => false),
  statements,
  crash: null,
});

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

test('a request is first held after the last read before a write', () => {
  const statements = [
    'BEGIN',
    'SELECT 1 FROM users',
    'SELECT stock FROM items',
    'UPDATE items SET stock = 1',
    'COMMIT',
  ].map((text, event) => ({
    request: 0,
    statement: { text, commits: text === 'COMMIT' },
    answer: { event },
  }));
  expect(holdsOf(trial('ok ok', [], statements))).toEqual([3, 4, 2]);
});
