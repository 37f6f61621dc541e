/**
 * Proves: `npm run soak -- coverage` counts a line, or a function, only if a part of it has run.
 */
import { expect, test } from 'vitest';
import { coverageOf } from '../soak/lines/reached.ts';

const SOURCE = `import { a } from './a.ts';
export function sign(n: number): number {
  if (n < 0) {
    return -1;
  }
  return 1;
}
function unused(): void {
  a(() => 1);
}
`;

test('lines and functions that did not run are named', () => {
  // The last position, 10:1, stands for code that a bundler has added after the function `unused`.
  // It must not count as a call of that function.
  expect(coverageOf(SOURCE, ['3:3', '6:3', '8:10', '10:1'])).toEqual({
    lines: 4,
    missedLines: [4, 9],
    missedFunctions: ['unused:8'],
    calledFunctions: 1,
  });
});
