import { expect, test, vi } from 'vitest';
import { RowTable } from '../../packages/replica/src/rows/row-table.ts';
import { Database } from '../kv/rows.ts';

test('rows of a dropped prefix stay away when they are deleted from the disk', () => {
  const database = new Database();
  const rows = new RowTable(database, database.reads, 1 << 20, []);
  const save = () => {
    database.write(0, rows.take());
    rows.written();
  };
  rows.put('a1', Uint8Array.of(1));
  save();
  expect(rows.get('a1')).toEqual(Uint8Array.of(1));
  rows.drop('a');
  for (const { key } of database.between('ma', 'mb')) rows.write(key, null);
  rows.swept('ma');
  save();
  expect(rows.get('a1')).toBeUndefined();
});

test('the value beside a written content is found without a read of the disk', () => {
  const database = new Database();
  const rows = new RowTable(database, database.reads, 1 << 20, []);
  rows.put('with', Uint8Array.of(1), new Uint8Array(200));
  rows.put('without', Uint8Array.of(2));
  database.write(0, rows.take());
  rows.written();
  const get = vi.spyOn(database, 'get');
  expect([rows.get('with'), rows.get('without')]).toEqual([Uint8Array.of(1), Uint8Array.of(2)]);
  expect(get.mock.calls).toEqual([['mwithout']]);
});

test('a row that was dropped before it reached the disk does not stay in the cache', () => {
  const database = new Database();
  const rows = new RowTable(database, database.reads, 1 << 20, []);
  rows.put('a1', Uint8Array.of(1), new Uint8Array(200));
  rows.put('b1', Uint8Array.of(2), new Uint8Array(200));
  rows.drop('a');
  rows.swept('ma');
  expect([rows.get('a1'), rows.get('b1')]).toEqual([undefined, Uint8Array.of(2)]);
});
