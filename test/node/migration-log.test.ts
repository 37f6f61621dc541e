/** Proves that the log names the beginning and the end of an index build once each. */
import { expect, test } from 'vitest';
import { MigrationLog } from '../../packages/node/src/health/migration-log.ts';
import { eventLog } from '../../packages/node/src/runtime/events.ts';

const evaluationOf = (tables, indexes) => ({
  head: () => ({ version: 1, index: 1 }),
  tables: () => tables,
  fields: () => ({ lacked: [] }),
  dryRun: () => null,
  indexes: { declared: ['users'], droppedBy: () => [], check: () => null, ...indexes },
});

test('a build that takes several entries is logged, and not as a migration', () => {
  const table = { name: 'users', rows: 2, migratedRows: 0, unbuiltIndexes: ['mail'] };
  const evaluation = evaluationOf([table]);
  const lines = [];
  const log = new MigrationLog(evaluation, 1, 0, ({ sentence }) => lines.push(sentence));
  for (table.migratedRows of [0, 1, null, null]) log.check();
  expect(lines).toEqual([
    'the build of the index users.mail has begun, on 2 rows',
    'the build of the index users.mail has ended',
  ]);
});

test('an edited index is logged once', () => {
  const evaluation = evaluationOf([], { check: () => ({ edited: new Set(['users.mail']) }) });
  const lines = [];
  const log = new MigrationLog(evaluation, 1, 1, ({ sentence }) => lines.push(sentence));
  log.check();
  log.check();
  expect(lines).toEqual([expect.stringContaining('the index users.mail has changed')]);
});

test('a lost unique index and an edited one are warnings, and an undeclared table is not', () => {
  let stored = ['users.email'];
  const indexes = {
    declared: ['users', 'users.email'],
    droppedBy: () => stored,
    check: () => ({ edited: ['users.name'] }),
  };
  const warnings = [];
  const write = eventLog(({ level, sentence }) => level === 'warn' && warnings.push(sentence));
  const log = new MigrationLog(
    evaluationOf([{ name: 'old', migratedRows: null }], indexes),
    1,
    0,
    write,
  );
  const missing = [stored, [], [], stored].map((next) => {
    stored = next;
    log.check();
    return [...log.missingIndexes.keys()].join();
  });
  expect(warnings).toEqual([
    expect.stringContaining('users.name has changed'),
    expect.stringContaining('users.email was removed'),
  ]);
  expect(missing).toEqual(['', 'users.email', 'users.email', '']);
});
