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

test('written rows do not evict one that was read', () => {
  const database = new Database();
  database.write(0, { deletes: [], puts: [{ key: 'mread', value: Uint8Array.of(1) }] });
  const rows = new RowTable(database, database.reads, 1000, []);
  rows.get('read');
  for (let n = 0; n < 100; n += 1) rows.put(`written ${n}`, Uint8Array.of(2), new Uint8Array(200));
  expect([rows.get('read'), database.lookUps]).toEqual([Uint8Array.of(1), 1]);
});

test('a range that was read before a drop loses the unwritten rows of the prefix', () => {
  const database = new Database();
  const rows = new RowTable(database, database.reads, 1 << 20, []);
  const range = { from: 'a', before: 'c', limit: 10 };
  const keys = () => {
    rows.load([range]);
    const found = rows.range(range).map(({ key }) => key);
    rows.unload();
    return found;
  };
  for (const key of ['a1', 'b1']) rows.put(key, Uint8Array.of(1));
  expect(keys()).toEqual(['a1', 'b1']);
  rows.drop('a');
  rows.swept('ma');
  expect(keys()).toEqual(['b1']);
});
