import { expect, test } from 'vitest';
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
