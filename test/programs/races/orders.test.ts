/** Proves which statements may conflict, and after which of them a request is held first. */
import { expect, test } from 'vitest';
import { chooseDelays, mayConflict } from '../../../packages/programs/src/run/races/orders.ts';
import {
  isWrite,
  pointAt,
  wordOfTable,
} from '../../../packages/programs/src/run/races/statements.ts';
import { added, executed, trial, updated } from './trial.ts';

const sending = (statements, changes = []) => trial('ok ok', changes, executed(...statements));
const [READ, WRITE, UNRELATED] = [
  'SELECT n FROM items',
  'UPDATE items SET n = 1',
  'SELECT 1 FROM users',
];

test.each([
  ['INSERT INTO shop."Items" VALUES (1) ON CONFLICT DO UPDATE SET n = 1', true],
  ['WITH gone AS (DELETE FROM ONLY items) SELECT 1', true],
  [`${READ} FOR UPDATE SKIP LOCKED`, false],
  [`${READ} FOR UPDATE OF items`, false],
  ['COMMIT', false],
])('%s is a write: %s', (text, expected) => {
  expect(isWrite(executed(text)[0])).toBe(expected);
});

test('a table is named without its schema, and a key of Redis by its prefix', () => {
  expect(['shop."Items"', 'cart:*:lines', '*'].map(wordOfTable)).toEqual(['items', 'cart', '']);
});

test.each([
  [WRITE, UNRELATED, false, false],
  [READ, READ, false, false],
  [`${WRITE} WHERE id = 1`, `${READ} WHERE id = 2`, true, false],
  [`${WRITE} WHERE id = 1`, `${READ} WHERE id = 1`, true, true],
  ['INSERT INTO items VALUES (1)', 'INSERT INTO items VALUES (2)', true, false],
  ['SELECT * FROM pay(1)', UNRELATED, true, true],
  [UNRELATED, 'CALL pay(1)', true, true],
  [WRITE, 'SELECT count(*) FROM users', false, false],
  [WRITE, 'SELECT pg_advisory_lock(1)', false, false],
  ['SET a 1', 'SET b 1', true, false],
  ['SET a 1', 'GET a', true, true],
  ['EVALSHA abc 1 a', 'EVALSHA abc 1 b', true, false],
  ['EVALSHA abc 1 a 5', 'GET a', true, true],
])('%s and %s conflict as two steps: %s; for two users: %s', (first, second, ...expected) => {
  const sent = sending([first, 'COMMIT', `2: ${second}`, '2: COMMIT']);
  expect([mayConflict(sent, false), mayConflict(sent, true)]).toEqual(expected);
});

test('requests also conflict through a refusal, a trigger, or one number that both have changed', () => {
  const change = updated('items', { n: 5 }, { n: 3 });
  expect(mayConflict(trial('ok refused', []), true)).toBe(true);
  expect(mayConflict(sending([READ, `2: ${READ}`], [added('items', {})]), false)).toBe(true);
  expect(mayConflict(sending([], [change]), true)).toBe(true);
  expect(mayConflict(sending([], [change]), false)).toBe(false);
  expect(mayConflict(sending([], [change, change]), true)).toBe(false);
});

test.each([
  [
    'first after the last read before a write',
    ['BEGIN', UNRELATED, READ, WRITE, 'COMMIT'],
    [3, 4, 2],
  ],
  [
    'then after a commit, a first read, a write and other reads',
    [READ, READ, READ, WRITE, 'COMMIT', READ],
    [3, 5, 1, 4, 2],
  ],
  [
    'everywhere, if it has at most 8 statements',
    [...Array(7).fill(UNRELATED), WRITE],
    [1, 2, 3, 4, 5, 6, 7],
  ],
  [
    'only where the other can affect it, if it has more',
    [...Array(4).fill(UNRELATED), `${UNRELATED} FOR SHARE`, 'GET a', READ, WRITE, 'COMMIT'],
    [7, 8, 5, 6],
  ],
])('a request is held %s', (_, statements, positions) => {
  const sent = sending(statements);
  const points = sent.statements.map((one) => pointAt(one, sent.statements));
  expect(chooseDelays(sent, 'request').map(({ at }) => points.indexOf(at) + 1)).toEqual(positions);
});

test('a request that waits for a timer is also paused there', () => {
  const sent = sending([{ text: READ, precedesPause: true }, WRITE]);
  expect(chooseDelays(sent, 'request').map(({ type }) => type)).toEqual(['hold', 'pause']);
});

test('a statement keeps its point if its values change, or other statements are left out', () => {
  const last = (...texts) => {
    const statements = executed(...texts);
    return pointAt(statements.at(-1), statements);
  };
  expect(last(UNRELATED, `2: ${WRITE}`, WRITE)).toBe(last("UPDATE items SET n = 'a'"));
  expect(last(WRITE, WRITE)).not.toBe(last(WRITE));
});
