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
