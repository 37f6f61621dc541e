/**
 * Proves that each seed still gives the recorded random numbers, generated settings and faults, and
 * results of short runs. The other runs are checked in answers.sim.test.ts.
 */
import { expect, test } from 'vitest';
import { answers, isShortRun, recordedAnswers } from './answers.ts';

test('the random stream, plans and runs are the recorded ones (main.ts records new ones)', () => {
  const recorded = recordedAnswers(isShortRun);
  expect(recorded.runs).not.toEqual({});
  expect(answers(isShortRun)).toEqual(recorded);
});
