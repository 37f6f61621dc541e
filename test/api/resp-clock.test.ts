/** Proves that a pipeline knows each command whose plan depends on the member's clock. */
import { expect, test } from 'vitest';
import { readsClock } from '../../packages/api/src/resp/codec/expiry.ts';

const reads = (line) => readsClock(line.split(' ').map((word) => Buffer.from(word)));

test('the time and all dates read the clock, and durations do not', () => {
  const dated = ['time', 'EXPIREAT k 1', 'pexpireat k 1', 'SET k v EXAT 1', 'GETEX k pxat 1'];
  const others = ['GET k', 'EXPIRE k 1', 'PEXPIRE k 1', 'SET k v EX 1', 'GETEX k PX 1'];
  expect([...dated, ...others].filter(reads)).toEqual(dated);
});
