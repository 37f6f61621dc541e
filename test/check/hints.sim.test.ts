/** The search for an initial state has a budget, which a long history must not use up. */
import { expect, test } from 'vitest';
import { findInitialState } from '../../packages/testbed/src/histories/initial-state.ts';
import { MODELS } from '../../packages/testbed/src/histories/models.ts';

test('300,000 operations on 3,000 keys that all began at 0', () => {
  const all = Array.from({ length: 300_000 }, (_, n) => ({
    process: 0,
    key: n % 3000,
    f: n < 3000 ? 'read' : 'write',
    input: n < 3000 ? null : n,
    output: n < 3000 ? 0 : n,
    invoked: 2 * n,
    returned: 2 * n + 1,
  }));
  expect(findInitialState(MODELS.register, all)).toBe(0);
});
