/**
 * Proves that the check of a claimed order accepts only valid linearizations. So whenever it
 * passes, the black-box checker, which searches all orders, passes too.
 */

import * as fc from 'fast-check';
import { checkClaimedOrder, checkLinearizability, kv, type Model } from 'seedraft/check';
import { expect, test } from 'vitest';
import { kvShape, operations } from './arbitraries.ts';

test('ok implies that the black-box search says ok, whatever is claimed', async () => {
  const store = kv() as Model;
  let passed = 0;
  const claimed = fc.tuple(
    operations(kvShape, 5),
    fc.array(fc.nat(4), { minLength: 5, maxLength: 5 }),
  );
  await fc.assert(
    fc.property(claimed, ([history, indexes]) => {
      const claims = history.map((one, at) => {
        const witness = { index: indexes[at]!, read: one.f === 'get' };
        return one.returned === Infinity ? one : { ...one, witness };
      });
      if (checkClaimedOrder(claims, store).verdict !== 'ok') return;
      passed += 1;
      expect(checkLinearizability(claims, store).verdict).toBe('ok');
    }),
    { numRuns: 4000, seed: 6 },
  );
  expect(passed).toBeGreaterThan(30);
});
