/** Proves that one command may emit a very large number of effects. */
import { afterEach, expect, test, vi } from 'vitest';
import { Leading } from './leading.ts';

afterEach(() => vi.useRealTimers());

test('one command may emit 10,000 effects', () => {
  expect(new Leading().evaluate([['emit', Array(10_000).fill(1)]])).toEqual([[undefined]]);
});
