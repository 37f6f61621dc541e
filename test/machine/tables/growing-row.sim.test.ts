import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { RowTable } from '../../../packages/replica/src/rows/row-table.ts';
import { Database } from '../../kv/rows.ts';
import { Alone, handlers } from './alone.ts';

test('a cached row that grows beyond 64 KiB is read back', () => {
  const database = new Database();
  const rows = new RowTable(database, database.reads, 128 << 20, [], 3 / 4);
  const definition = defineMachine({
    state: () => ({ docs: table() }),
    commands: handlers({ set: ({ docs }, [key, size]) => void docs.set(key, 'x'.repeat(size)) }),
    queries: handlers({ size: ({ docs }, key) => docs.get(key).length }),
  });
  const alone = new Alone(definition, rows);
  const save = () => {
    alone.machine.disk.save();
    database.write(0, rows.take());
    rows.written();
  };
  for (let key = 0; key < 300; key += 1) alone.command('set', [key, 60_000]);
  save();
  for (let key = 0; key < 300; key += 1) alone.query('size', key);
  alone.command('set', [0, 70_000]);
  save();
  expect(alone.query('size', 0)).toBe(70_000);
});
