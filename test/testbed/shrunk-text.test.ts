/** Proves: `shrink` says "Shrunk" only of a run that has become shorter. */
import { expect, test } from 'vitest';
import { shrunkText } from '../../packages/testbed/src/reporters/shrunk.ts';

test.each([
  [9, /^Shrunk: {5}\S/m],
  [10, /^Not shrunk: \S/m],
])('from 10 events to %i', (events, headline) => {
  const plan = { members: [{}], workload: { clients: 1 }, faults: [] };
  const result = { verdict: 'violation', rule: 'calm', events };
  const shrunk = { plan, result, rawEvents: 10, runs: 1, finished: true };
  const report = { shrunk, raw: 'runs/a', folder: null, seconds: 1 } as never;
  expect(shrunkText(report, { isVerbose: false, isTold: true })).toMatch(headline);
});
