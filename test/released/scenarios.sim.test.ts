/**
 * Proves that every scenario name that was ever released still works. scenarios.txt lists them; a
 * release may add names, but not remove any.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { findScenarios } from '../../packages/testbed/src/scenarios.ts';

test('every released name of a scenario still finds a valid scenario', () => {
  const names = readFileSync(new URL('scenarios.txt', import.meta.url), 'utf8')
    .trim()
    .split('\n');
  expect(findScenarios(names).map(({ file }) => file)).toEqual(names);
});
