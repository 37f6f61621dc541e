/** Proves that deleted rows give their disk space back, and that the other rows stay. */
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { bytesBelow } from '../../packages/store/src/level/files.ts';
import { DurableFiles } from '../../packages/store/src/level/index.ts';
import { openRows } from '../../packages/store/src/level/level-rows.ts';
import { temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { compactedLevels } from './level/tables.ts';

const value = new Uint8Array(100_000).fill(7);
const keys = Array.from({ length: 240 }, (_, n) => `m${n}`);
const kept = keys.filter((_, n) => n % 40 === 0);

test.each(['at once', 'after a restart', 'when a view of them closes'])('%s', async (when) => {
  const directory = temporaryFolder();
  const open = () => openRows(new DurableFiles(), directory, () => {});
  let rows = await open();
  onTestFinished(() => rows.close());
  const write = (deletes, puts) => new Promise((done) => rows.write({ deletes, puts }, done));

  await write(
    [],
    keys.map((key) => ({ key, value })),
  );
  rows.noteSize(keys.length * value.length);
  const view = when.includes('view') ? rows.freeze() : null;
  await write(
    keys.filter((key) => !kept.includes(key)),
    [],
  );
  if (when.includes('restart')) {
    await rows.close();
    rows = await open();
  }
  expect(bytesBelow(directory)).toBeGreaterThan(20e6);

  rows.noteSize(kept.length * value.length);
  if (view !== null) rows.release(view);
  await until('the files to shrink', () => bytesBelow(directory) < 2e6);
  expect(keys.filter((key) => rows.get(key)?.length === value.length)).toEqual(kept);
});

test('the tables that only a view has kept go when it is released, without a further write', async () => {
  const directory = temporaryFolder();
  const open = () =>
    openRows(new DurableFiles(), directory, () => {}, { compactor: { minGarbage: 1e6 } });
  // Each start moves the log into a table of level 0.
  for (let start = 0; start < 3; start += 1) {
    const rows = await open();
    const puts = kept.map((key) => ({ key, value }));
    await new Promise((done) => rows.write({ deletes: [], puts }, done));
    await rows.close();
  }
  const rows = await open();
  onTestFinished(() => rows.close());
  const view = rows.freeze();
  // Reads of an absent key that lies within several tables make LevelDB merge them.
  const location = path.join(directory, 'rows-000001');
  await until('a compaction', () => {
    for (let read = 0; read < 100; read += 1) rows.get('m1');
    return compactedLevels(location).length > 0;
  });
  expect(bytesBelow(directory)).toBeGreaterThan(2e6);

  rows.release(view);
  await until('the files to shrink', () => bytesBelow(directory) < 1e6);
});
