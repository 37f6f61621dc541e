/** Proves that a write which waits for memory behind another is not taken for a lost wake-up. */
import { simulate } from 'seedraft';
import { expect, test } from 'vitest';

/** Some of the commands that `any` draws may take much memory, and the state has no room. */
const CROWDED = {
  name: 'crowded',
  cluster: { voters: 2, limits: { maxStateBytes: 1000 } },
  workload: { mix: { any: 1 }, clients: 40, rate: 600, for: '1s' },
};

test('a member at its limit passes under many large requests', () => {
  expect(simulate(undefined, CROWDED, 1)).toMatchObject({ verdict: 'pass', sentence: null });
});
