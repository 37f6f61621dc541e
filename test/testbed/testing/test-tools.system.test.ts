/** Proves that the replay which a failed test prints runs that test, and fails if it is gone. */
import { expect, test } from 'vitest';
import { smoke } from '../../tools/smoke.ts';

test('a failing test and its replay run with the installed Vitest and fast-check', async () => {
  const { json } = await smoke('test-tools', '--json');
  expect(json().passed).toEqual([expect.stringMatching(/^vitest \d.* and fast-check \d/)]);
});
