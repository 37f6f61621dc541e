/** Proves what a program's LevelDB keeps through crashes and failures of the disk. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Exit } from '../../../packages/programs/src/kernel/context.ts';
import { SimulatedFileSystem } from '../../../packages/programs/src/kernel/file-system.ts';
import { Cursor } from '../../../packages/programs/src/shims/level/cursor.ts';
import { Database } from '../../../packages/programs/src/shims/level/database.ts';
import { Directory } from '../../../packages/programs/src/shims/level/directory.ts';

/** One LARGE value fills LevelDB's smallest write buffer. */
const LARGE = new Uint8Array(66_000);
const SMALL = new Uint8Array(1);

function machine(seed = 1) {
  let state = seed;
  const draw = () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state >>> 12;
  };
  const files = new SimulatedFileSystem({ wallMicros: () => 0, draw }, {}, 0);
  const directory = new Directory({ files, state: { cwd: '/data' } }, 'classic-level', 'db');
  const open = (options = {}) => new Database(directory, { writeBufferSize: 1, ...options });
  return { files, open, inject: (fault) => files.disk.faults.inject(fault) };
}

const put = (key, value = SMALL) => ({ deletes: [], puts: [{ key, value }] });

test('a crash at any step keeps each synced batch, and any batch whole or not at all', async () => {
  const write = fc.record({ sync: fc.boolean(), isLarge: fc.boolean(), steps: fc.nat(4) });
  const life = fc.record({
    writes: fc.array(write, { minLength: 3, maxLength: 8 }),
    changes: fc.integer({ min: 1, max: 45 }),
    fate: fc.constantFrom('kept', 'dropped', 'torn'),
  });
  let interrupted = 0;

  const property = fc.property(fc.array(life, { maxLength: 4 }), fc.nat(), (lives, seed) => {
    const { files, open } = machine(seed);
    const durable: number[] = [];
    let count = 0;
    for (const { writes, changes, fate } of lives) {
      const cancel = files.disk.interrupt(changes, () => {});
      const cached: number[] = [];
      try {
        const database = open();
        for (const { sync, isLarge, steps } of writes) {
          count += 1;
          const puts = [
            { key: `\x80${count}`, value: isLarge ? LARGE : SMALL },
            { key: `\xff${count}`, value: SMALL },
          ];
          database.write({ deletes: [], puts }, sync);
          (sync ? durable : cached).push(count);
          for (let step = 0; step < steps; step += 1) database.inBackground('work');
        }
      } catch (error) {
        if (!(error instanceof Exit)) throw error;
        interrupted += 1;
      }
      cancel();
      files.crash(fate);
      if (fate === 'kept' && lives.every((other) => other.fate === 'kept')) durable.push(...cached);
    }

    const keys = [...open().keysFrom('', false)];
    const halves = (first) => keys.filter((key) => key[0] === first).map((key) => +key.slice(1));
    expect(halves('\x80')).toEqual(halves('\xff'));
    expect(halves('\x80')).toEqual(expect.arrayContaining(durable));
  });
  await fc.assert(property, { numRuns: 100, seed: 1 });
  expect(interrupted).toBeGreaterThan(20);
});

test('a power loss drops a write that was not synced', () => {
  const { files, open } = machine();
  const database = open();
  database.write(put('synced'), true);
  database.write(put('cached'), false);
  files.crash('dropped');
  expect([...open().keysFrom('', false)]).toEqual(['synced']);
});

test.each([false, true])(
  'a new log file survives a crash only if its directory is synced (unsynced: %s)',
  (leaves) => {
    const { files, open } = machine();
    const database = open({ leavesNamesUnsynced: leaves });
    database.write(put('fills', LARGE), true);
    database.write(put('key'), true);
    files.crash('dropped');
    expect(open().read('key')).toEqual(leaves ? null : SMALL);
  },
);

test('after a failed sync or compaction, writes fail until the database is opened again', () => {
  const { open, inject } = machine();
  let database = open();
  inject({ kind: 'fsync-failure' });
  const failure = /^IO error: db\/\d+\.log: Input\/output error$/;
  expect(() => database.write(put('key'), true)).toThrow(failure);
  expect(database.read('key')).toBe(null);
  expect(() => database.write(put('other'), false)).toThrow(failure);
  database.close();

  database = open();
  database.write(put('fills', LARGE), true);
  database.write(put('key'), true);
  inject({ kind: 'write-error' });
  database.inBackground('work');
  expect(() => database.write(put('other'), false)).toThrow(/\.ldb: Input\/output error$/);
  database.close();
  expect([...open().keysFrom('', false)]).toEqual(['fills', 'key']);
});

test('a full disk or a failed read fails only its own call', () => {
  const { open, inject } = machine();
  const first = open();
  inject({ kind: 'full', on: true });
  expect(() => first.write(put('key'), false)).toThrow('No space left on device');
  inject({ kind: 'full', on: false });
  first.write(put('key'), false);
  first.close();

  const failure = expect.objectContaining({ code: 'LEVEL_IO_ERROR' });
  inject({ kind: 'read-error' });
  expect(open).toThrow(failure);
  const second = open();
  inject({ kind: 'read-error' });
  expect(() => second.read('key')).toThrow(failure);
  expect(second.read('key')).toEqual(SMALL);
});

test('an iterator keeps its rows after its snapshot is released, as that of LevelDB does', () => {
  const database = machine().open();
  database.write(put('old'), true);
  const snapshot = database.snapshot();
  const cursor = new Cursor(database, {}, snapshot);
  database.release(snapshot);
  database.write({ ...put('new'), deletes: ['old'] }, true);
  expect([cursor.next(), cursor.next()]).toEqual([['old', SMALL], null]);
});
