/** Proves that seeds give the recorded runs, for all that answers.test.ts leaves out. */
import { expect, test } from 'vitest';
import { answers, isShortRun, recordedAnswers } from './answers.ts';

test('the long runs and further seeds are the recorded ones (main.ts records new ones)', () => {
  const isLeft = (name) => !isShortRun(name);
  expect(answers(isLeft)).toEqual(recordedAnswers(isLeft));
});
