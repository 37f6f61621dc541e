/** Proves which keys of Redis belong to a queue of BullMQ, and what counts of a job. */
import { expect, test } from 'vitest';
import { isBullKey, jobChanges } from '../../../packages/programs/src/servers/changes/bull.ts';
import { added } from './trial.ts';

const HASHES = {
  'app:orders:meta': ['opts.maxLenEvents', '10000'],
  'app:orders:7': ['name', 'ship', 'data', '{}', 'opts', '{}'],
  'app:orders:42': ['name', 'book', 'data', '{}'],
};

test.each([
  ['bull:mail:events', true],
  ['app:orders:events', true],
  ['app:orders:de:ann', true],
  ['app:orders:7', true],
  ['app:orders:7:lock', true],
  ['app:orders:42', false],
  ['app:orders:42:lock', false],
  ['app:users:events', false],
])('%s belongs to a queue: %s', (key, expected) => {
  expect(isBullKey(key, (name) => HASHES[name])).toBe(expected);
});

test('a job has only its name, its data and its failure', () => {
  const job = { name: 'ship', data: '{}', failedReason: 'no stock' };
  const change = (hash) => added('bull:orders:*', { '': hash });
  expect(jobChanges(change({ ...job, processedOn: 5 }))).toEqual([change(job)]);
  expect(jobChanges(change({ version: 'bullmq' }))).toEqual([]);
});
