/**
 * Proves that an interrupted read of rows releases its view, and never passes for a whole state.
 */
import { expect, test, vi } from 'vitest';
import { FrozenRows } from '../../packages/replica/src/rows/frozen-rows.ts';
import { RowReads } from '../../packages/replica/src/rows/row-reads.ts';
import { RowsToMemory } from '../../packages/replica/src/rows/rows-to-memory.ts';

const VIEW = 7;
const machine = { encoder: () => (rows) => rows };
const saved = { level: 1, clusterTime: 0, dropped: [] };
const createStore = () => ({ freeze: () => VIEW, read: vi.fn(), release: vi.fn() });

test('a reader is woken and fails when another state replaces its rows', () => {
  const store = createStore();
  const frozen = new FrozenRows(store, new RowReads(store), machine, saved);
  frozen.onMore = vi.fn();
  frozen.replace();
  expect(frozen.onMore).toHaveBeenCalledOnce();
  expect(store.release.mock.calls).toEqual([[VIEW]]);
  expect(() => frozen.next()).toThrow('the state was replaced while it was being read');
});

test.each([
  [false, 1],
  [true, 0],
])('a move into memory ends with its last page unless it was stopped: %s', (isStopped, calls) => {
  const store = createStore();
  const done = vi.fn();
  const move = new RowsToMemory(store, machine, saved, 1024, { addBytes() {} }, false, done);
  const answer = () => move.read(store.read.mock.lastCall[0], [], true);
  answer();
  if (isStopped) move.stopReading();
  answer();
  expect(done).toHaveBeenCalledTimes(calls);
  expect(store.release.mock.calls).toEqual([[VIEW]]);
});
