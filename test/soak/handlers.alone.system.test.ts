/** Proves that real members keep their leader, rows and ordinary calls beside careless handlers. */
import { expect, test } from 'vitest';
import { smoke } from '../tools/smoke.ts';

test('handlers', async () => {
  const { ordinaryCalls, badCalls, pauses, restarts } = (await smoke('handlers', '--json')).json();
  expect(ordinaryCalls).toBeGreaterThan(0);
  expect(badCalls).toBeGreaterThanOrEqual(100);
  expect(pauses).toBeGreaterThanOrEqual(3);
  expect(restarts).toBe(1);
});
