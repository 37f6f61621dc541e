/** Proves that an inconclusive run of a named scenario gets a command, although it has no folder. */
import { expect, test } from 'vitest';
import { Evidence } from '../../../packages/testbed/src/testing/evidence.ts';

test('an inconclusive run can be run again by its name and seed', () => {
  const run = {
    plan: { seed: '7', workload: { kind: 'kv' } },
    result: { verdict: 'inconclusive', rule: null },
  };
  const lines = new Evidence({ file: 'calm.yaml' }, undefined, 'runs').keep(run);
  expect(lines).toEqual([expect.stringMatching(/^Run it again: .*run calm\.yaml --seed 7/)]);
});
