/**
 * Proves that a shortened statement keeps its tables and conditions, and never exceeds its length.
 */
import { expect, test } from 'vitest';
import { shortSql } from '../../packages/programs/src/run/recording/sql-text.ts';

const list = (count: number, item: (at: number) => string, between = ', ') =>
  Array.from({ length: count }, (_, at) => item(at)).join(between);
const columns = list(40, (at) => `"Line"."c${at}" AS "Line_c${at}"`);
const joins = list(
  9,
  (at) => `LEFT JOIN "t${at}" "T${at}" ON "T${at}"."id" = "Line"."c${at}"`,
  ' ',
);

test.each([
  ['SELECT a AS b FROM t', 'SELECT a AS b FROM t'],
  [
    `SELECT ${columns} FROM "line" "Line" WHERE "Line"."id" = 7 FOR UPDATE`,
    'SELECT "Line"."c0", "Line"."c1", "Line"."c2", … FROM "line" "Line" WHERE "Line"."id" = 7 FOR UPDATE',
  ],
  [
    `SELECT ${columns} FROM "line" ${joins} WHERE id = 7`,
    'SELECT "Line"."c0", … FROM "line" LEFT JOIN "t0" "T0" … LEFT JOIN "t1" "T1" … WHERE id = 7',
  ],
  [
    `SELECT DISTINCT ON (id) id FROM (SELECT ${columns} FROM line WHERE a = 'from, x') d LIMIT 1`,
    `SELECT DISTINCT ON (id) id FROM (SELECT "Line"."c0", … FROM line WHERE a = 'from, x') d LIMIT 1`,
  ],
  [
    `UPDATE line SET ${list(30, (at) => `c${at} = ${at}`)} WHERE id = 7`,
    'UPDATE line SET c0 = 0, c1 = 1, c2 = 2, c3 = 3, c4 = 4, c5 = 5, … WHERE id = 7',
  ],
  [
    `UPDATE line SET a = 1, b = 2 WHERE id = 7 RETURNING ${columns}`,
    'UPDATE line SET a = 1, b = 2 WHERE id = 7 RETURNING "Line"."c0", "Line"."c1", "Line"."c2", …',
  ],
  [
    `INSERT INTO line (${list(30, (at) => `c${at}`)}) VALUES (${list(30, String)}) ON CONFLICT DO NOTHING`,
    'INSERT INTO line (c0, c1, c2, c3, c4, c5, …) VALUES (0, 1, 2, 3, 4, 5, …) ON CONFLICT DO NOTHING',
  ],
  [
    `DELETE FROM line WHERE id IN (${list(99, String)}) AND open`,
    'DELETE FROM line WHERE id IN (0, 1, 2, 3, 4, 5, …) AND open',
  ],
])('%# is shortened', (sql, expected) => {
  expect(shortSql(sql, 100)).toBe(expected);
});

test('a long expression gives way to the clauses after it', () => {
  const sql = `SELECT ${list(99, String, ' + ')} FROM line WHERE id = 7`;
  expect(shortSql(sql, 60)).toMatch(/^SELECT 0 \+ 1 .*… FROM line WHERE id = 7$/);
});

test.each(['(', ')', "'", '"', ',', ' ', 'select ', 'x'])('text of only %j fits too', (piece) => {
  expect(shortSql(piece.repeat(5000), 80).length).toBeLessThanOrEqual(80);
});
