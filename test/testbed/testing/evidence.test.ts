/** Proves that an inconclusive run of a named scenario gets a command, although it has no folder. */
import { expect, test } from 'vitest';
import { Evidence } from '../../../packages/testbed/src/testing/evidence.ts';

test.each([
  ['7', '7', '7'],
  ['7+calm', '7', '7+calm'],
  ['7', '7+cluster3', '7+cluster3'],
])('the seed %s, whose plan has the seed %s, is run again as %s', (seed, ofPlan, printed) => {
  const run = {
    seed,
    plan: { seed: ofPlan, workload: { kind: 'kv' } },
    result: { verdict: 'inconclusive', rule: null },
  };
  const lines = new Evidence({ file: 'calm.yaml' }, undefined, 'runs').keep(run);
  expect(lines).toEqual([expect.stringMatching(/^Run it again: .*run calm\.yaml --seed /)]);
  expect(/--seed (\S+)/.exec(lines[0])[1]).toBe(printed);
});
