/**
 * Tests the queue under scenarios and seeds that fast-check generates. A failure shrinks to the
 * fewest faults. Run it with `npx vitest run`.
 */
import * as fc from 'fast-check';
import { simulate } from 'seedraft';
import { scenarios } from 'seedraft/fast-check';
import { expect, test } from 'vitest';
import 'seedraft/vitest';
import config from './seedraft.config.ts';

test('no two workers have the same job', async () => {
  await fc.assert(
    fc.property(scenarios({ config, seconds: 2 }), fc.nat(999), (scenario, seed) => {
      expect(simulate(config, scenario, seed)).toPass();
    }),
    { numRuns: 20 },
  );
});
