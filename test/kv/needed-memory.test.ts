/**
 * Proves that the bound of a request's memory counts what its own steps store, and that computing
 * the bound leaves no trace in a state on disk.
 */
import { expect, test, vi } from 'vitest';
import { EMPTY_CONFIGURATION } from '../../packages/core/src/index.ts';
import {
  append,
  atomic,
  count,
  KvMachine,
  put,
  scan,
  transact,
} from '../../packages/kv/src/index.ts';
import { ClusterTime, ReplicatedState } from '../../packages/replica/src/index.ts';
import { StateOnDisk } from '../../packages/replica/src/rows/state-on-disk.ts';
import { MachineOnRows } from './rows.ts';

const ROOM = 48 << 20;
const TEXT = 'x'.repeat(500_000);
const APPENDS = Array.from({ length: 1000 }, () => append('old', 'text', 'x'));

/** A member that has just opened rows with one large value. */
function openedState() {
  const writer = new MachineOnRows();
  writer.apply(put('old', 'text', TEXT), 1, 1);
  writer.save();
  const machine = new KvMachine();
  const disk = new StateOnDisk(writer.database, machine.disk, null);
  const time = new ClusterTime(0);
  const state = new ReplicatedState(machine, time, EMPTY_CONFIGURATION, undefined, undefined, disk);
  return { database: writer.database, machine, disk, state };
}

test.each([
  ['put', put('old', 'text', TEXT)],
  ['cas', ['cas', 'old', 'text', ['absent'], TEXT]],
])('appends count the value that an earlier %s of their request stores', (_, step) => {
  const needed = new KvMachine().neededBytesOf([atomic([], [step, ...APPENDS])], ROOM);
  expect(needed).toBeGreaterThan(APPENDS.length * TEXT.length);
});

test('appends need the memory of their value only once, unless they can be undone', () => {
  const appends = Array(5000).fill(append('new', 'log', 'a line of a log\n'));
  for (const state of [new KvMachine(), openedState().state])
    expect(state.neededBytesOf([transact([], [...appends, ...APPENDS])], ROOM)).toBeLessThan(ROOM);
});

test('the bound is the same while the rows of a scan are being loaded', () => {
  const { database, disk, state } = openedState();
  const scans = Array.from({ length: 1000 }, () => scan('old', '', 10, null));
  const needed = () =>
    [scans, APPENDS].map((steps) => state.neededBytesOf([transact([], steps)], ROOM));
  const before = needed();
  vi.spyOn(database, 'read').mockImplementation(() => {});
  disk.rows.load([{ from: 'a', before: 'z', limit: 1, bytes: 1 }]);
  expect(needed()).toEqual(before);
});

test('a request that arrives while a snapshot replaces the rows keeps none of the old ones', () => {
  const { database, machine, disk, state } = openedState();
  disk.clear();
  state.neededBytesOf([transact([], APPENDS)], ROOM);
  // Only now does the database finish deleting its rows.
  database.write(0, { deletes: database.between('', '\xff').map(({ key }) => key), puts: [] });
  const restorer = disk.restorer();
  for (const chunk of new MachineOnRows().snapshot(10)) restorer.take(chunk);
  restorer.end();
  expect(machine.query(count('old'))).toMatchObject({ count: 0 });
});
