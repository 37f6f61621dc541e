/** Proves that a search for a seed begins with the pinned one, is bounded, and hides no error. */
import { expect, test, vi } from 'vitest';
import { seedsToTry, withSomeSeed } from './seeds.ts';

test('the pinned seeds come first, and no seed comes twice', () => {
  expect(seedsToTry(['a/7', 2], 3)).toEqual(['a/7', '2', '1', '3']);
});

test('the search ends at the first seed that reaches the case', () => {
  const attempt = vi.fn((seed) => seed === '2' && 0);
  expect(withSomeSeed('a zero', 9, attempt)).toBe(0);
  expect(attempt.mock.calls.flat()).toEqual(['9', '1', '2']);
});

test('if no seed reaches the case, the error names it', () => {
  expect(() => withSomeSeed('a tie', 9, () => null, 3)).toThrow(
    'Neither seed 9 nor the seeds 1 to 3 reach this case: a tie.',
  );
});

test('an error of one seed is not retried with the next', () => {
  const attempt = (seed) => seed === '1' || expect.fail('a real failure');
  expect(() => withSomeSeed('a tie', 9, attempt)).toThrow('a real failure');
});
