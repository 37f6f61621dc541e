/** Proves that a long fault which stops a member keeps it down for the fault's whole length. */
import { expect, test } from 'vitest';
import { withLongFault } from '../../../sim/src/scenario/long-fault.ts';
import { Randomness } from '../../../sim/src/time/random.ts';
import { plainPlan } from '../plans.ts';

test.each(['disk-error', 'fsync-failure'])('a member restarts only at the end of %s', (name) => {
  const plan = plainPlan('1');
  const randomness = new Randomness(plan.root);
  const faults = Array.from(
    { length: 100 },
    (_, n) => withLongFault(plan, randomness.draw('test', n), 5e6).faults,
  );
  const drawn = faults.flat().find(({ fault }) => fault === name);
  expect(drawn.parameters.restart).toBe(5e6);
});
