/** Proves that the log names the beginning and the end of an index build once each. */
import { expect, test } from 'vitest';
import { MigrationLog } from '../../packages/node/src/health/migration-log.ts';

test('a build that takes several entries is logged, and not as a migration', () => {
  const table = { name: 'users', rows: 2, migratedRows: 0, unbuiltIndexes: ['mail'] };
  const evaluation = {
    head: () => ({ version: 1, index: 1 }),
    tables: () => [table],
    dryRun: () => null,
    indexes: { check: () => null },
  };
  const lines = [];
  const log = new MigrationLog(evaluation, 1, 0, ({ sentence }) => lines.push(sentence));
  for (table.migratedRows of [0, 1, null, null]) log.check();
  expect(lines).toEqual([
    'the build of the index users.mail has begun, on 2 rows',
    'the build of the index users.mail has ended',
  ]);
});

test('an edited index is logged once', () => {
  const evaluation = {
    head: () => ({ version: 1, index: 1 }),
    tables: () => [],
    dryRun: () => null,
    indexes: { check: () => ({ edited: new Set(['users.mail']) }) },
  };
  const lines = [];
  const log = new MigrationLog(evaluation, 1, 1, ({ sentence }) => lines.push(sentence));
  log.check();
  log.check();
  expect(lines).toEqual([expect.stringContaining('the index users.mail has changed')]);
});
