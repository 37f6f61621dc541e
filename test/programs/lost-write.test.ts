/** Proves that the explanation of a lost write leaves out only HTTP answers that say nothing. */
import { expect, test } from 'vitest';
import { isEmptyAnswer } from '../../packages/programs/src/run/recording/lost-write.ts';

test.each([
  ['200', '', true],
  ['200', 'OK', true],
  ['200', 'OK OK', true],
  ['201', 'Created {}', true],
  ['202', 'Accepted null', true],
  ['204', 'No Content', true],
  ['200', 'OK {"voteGranted":true}', false],
  ['200', 'OK NOT OK', false],
  ['503', '', false],
  ['data', 'OK', false],
])('%s %j is an empty answer: %s', (type, detail, isEmpty) => {
  expect(isEmptyAnswer({ type, detail })).toBe(isEmpty);
});
