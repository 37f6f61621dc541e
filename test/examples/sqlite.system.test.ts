/** Proves that the example `sqlite` passes `fuzz` unless it is wrong, and survives real faults. */
import { expect, test } from 'vitest';
import { smoke } from '../tools/smoke.ts';

test('sqlite', async () => {
  const { mistakes, faults, large } = (await smoke('sqlite', '--json')).json();
  expect(mistakes).toEqual({ random: expect.stringMatching(/^S22 /) });
  expect(faults).toMatchObject({ kills: 1, databases: 4 });
  expect(faults.acknowledged).toBeGreaterThan(80);
  expect(large.megabytes).toBeGreaterThanOrEqual(3);
});
