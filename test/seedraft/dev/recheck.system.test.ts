/** Proves what `dev` says when an invariant is too slow to be checked on the changing rows. */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { checkRunningRows } from '../../../packages/seedraft/src/dev/problems.ts';

test('the checks end at the first slow invariant, and the warning says that they have', () => {
  const endless = () => {
    for (;;);
  };
  const create = defineMachine({
    state: () => ({ rows: table() }),
    commands: { nothing: { run() {} } },
    queries: {},
    invariants: { broken: () => false, slow: endless, 'also slow': endless },
  });
  let stops = 0;
  const problem = checkRunningRows(create(), create(), () => {
    stops += 1;
  });
  expect(stops).toBe(1);
  expect(problem).toMatchObject({
    invariants: ['broken'],
    remedy: expect.stringContaining('checked again only after the next save'),
  });
});
