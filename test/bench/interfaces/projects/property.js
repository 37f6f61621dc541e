import * as fc from 'fast-check';
import { assertPass, simulate } from 'seedraft';
import { scenarios } from 'seedraft/fast-check';
import { test } from 'vitest';
import config from './seedraft.config.js';
import { RATE, SECONDS } from './size.js';

test('property', async () => {
  const loaded = scenarios({ config, seconds: SECONDS, maxVoters: 3 }).map((scenario) => ({
    ...scenario,
    workload: { ...scenario.workload, rate: RATE },
  }));
  const property = fc.property(loaded, (scenario) => assertPass(simulate(config, scenario, 1)));
  await fc.assert(property, { numRuns: 2, seed: 1, endOnFailure: true });
});
