/**
 * The smoke run of `npm run soak -- damage`: entries that are intact on one of three disks
 * survive, and the others are reported.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { smoke } from '../tools/smoke.ts';

it('a flipped bit on one disk, or in the same record on several, loses no entry that has an intact copy', async () => {
  const { stdout, stderr } = await smoke('damage', '--seed', String(fc.readConfigureGlobal().seed));
  expect(stderr).toBe('');
  for (const count of [2, 3]) expect(stdout).toContain(`the same record on ${count}`);
  expect(stdout).toContain('30 trials, 0 failed');
});
