/** Proves that only a read which could be answered counts as waiting for its member. */
import { expect, test } from 'vitest';
import { Reads } from '../../packages/replica/src/clients/reads.ts';

test('the oldest due read is the first request whose index is applied', () => {
  const reads = new Reads();
  reads.wait({ requestId: 1, readIndex: 9 });
  reads.wait({ requestId: 2, readIndex: 5 });
  expect([4, 5, 9].map((applied) => reads.oldestDue(applied))).toEqual([Infinity, 2, 1]);
});
