/**
 * Proves: the rows that entries declare are prefetched before the entries are applied: once, in
 * bounded numbers, and only while some rows are not in memory.
 */
import * as fc from 'fast-check';
import { encode } from 'seedraft/codec';
import { expect, test } from 'vitest';
import { BATCH } from '../../../packages/replica/src/contract/envelope.ts';
import { Prefetcher } from '../../../packages/replica/src/rows/prefetch.ts';
import { MachineOnRows } from '../../kv/rows.ts';

/** Entry n has 100 commands, which name the rows `n/0` to `n/99`. */
function looking(misses: number, keys = (command) => [command]) {
  const read: string[] = [];
  const rows = { takeMisses: () => misses, prefetch: (names) => read.push(...names) };
  const lookahead = new Prefetcher({ keys } as never, rows as never, 12);
  const entryOf = (index: number) => {
    const commands = Array.from({ length: 100 }, (_, at) => `${index}/${at}`);
    return { kind: 'command', data: encode([1, BATCH, 0, 0, 0, 0, commands]) };
  };
  const advance = (lastIndex: number, applied: number) => {
    const entryAt = (index: number) => (index <= lastIndex ? entryOf(index) : undefined);
    lookahead.advance({ lastIndex, entryAt } as never, applied);
    return read.splice(0);
  };
  return advance;
}

test('each entry is inspected once, when it is appended', () => {
  const advance = looking(100);
  expect(advance(3, 1)).toHaveLength(200);
  expect(advance(3, 2)).toEqual([]);
  expect(advance(4, 2).at(0)).toBe('4/0');
});

test('a member that is far behind reads a part of its backlog at a time', () => {
  const advance = looking(100);
  expect(advance(1000, 1)).toHaveLength(2048);
  expect(advance(1000, 1)).toEqual([]);
  expect(advance(1000, 22).at(0)).toBe('23/0');
});

test('nothing is read for a state that is in the cache', () => {
  expect(looking(0)(3, 1)).toEqual([]);
});

test('a state machine that throws for a command does not stop its member', () => {
  expect(looking(100, (command) => command.no.key)(3, 1)).toEqual([]);
});

test('the key-value store declares the rows that its commands read, and accepts any value as a command', async () => {
  const store = new MachineOnRows();
  for (const key of 'abcd') store.apply(['put', 'n', key, 1], 1, 0);
  store.reopen();
  store.query(['count', 'n'], 0);
  const { disk } = store.machine;
  const steps = [
    ['put', 'n', 'b', 2],
    ['exists', 'n', ['c', 'd']],
  ];
  const command = ['transact', [['n', 'a', ['revision', 1]]], steps];
  const named = disk.keys(command).map((key) => `m${key}`);
  const read: string[] = [];
  const get = store.database.get.bind(store.database);
  store.database.get = (name) => {
    read.push(name);
    return get(name);
  };
  store.apply(command, 2, 0);
  expect(named).toHaveLength(4);
  expect(read).toEqual(named);

  const name = fc.constantFrom('put', 'transact', 'getMany', 'flush', 'keys', 'watch');
  const any = fc.tuple(name, fc.array(fc.jsonValue())).map(([one, rest]) => [one, 'n', ...rest]);
  await fc.assert(
    fc.property(fc.oneof(any, fc.jsonValue()), (value) => Array.isArray(disk.keys(value))),
  );
});
