/** scenarios.txt lists the scenarios of all releases. A release adds names, and removes none. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { findScenarios } from '../../packages/testbed/src/scenarios.ts';

test('every released name of a scenario still finds a valid scenario', () => {
  const names = readFileSync(new URL('scenarios.txt', import.meta.url), 'utf8')
    .trim()
    .split('\n');
  expect(findScenarios(names).map(({ file }) => file)).toEqual(names);
});
