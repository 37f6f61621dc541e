/** Proves that `fuzz` saves further failures only until the time of `--for` is over. */
import { expect, test } from 'vitest';
import { failuresOf } from '../../../packages/seedraft/src/cli/fuzz/failures.ts';

test.each([
  [Infinity, true],
  [0, false],
])('with a limit of %d ms, whether the saver has time is %s', async (forMilliseconds, expected) => {
  const request = { scenarios: [], flags: {}, forMilliseconds };
  const saver = { detail: async (_, hasTime) => hasTime() };
  expect(await failuresOf(request, { tally: { failures: [] }, beyond: [] }, saver)).toBe(expected);
});
