/**
 * Proves that seeds give the recorded draws, plans and short runs. answers.sim.test.ts has the
 * other runs.
 */
import { expect, test } from 'vitest';
import { answers, isShortRun, recordedAnswers } from './answers.ts';

test('the random stream, plans and runs are the recorded ones (main.ts records new ones)', () => {
  const recorded = recordedAnswers(isShortRun);
  expect(recorded.runs).not.toEqual({});
  expect(answers(isShortRun)).toEqual(recorded);
});
