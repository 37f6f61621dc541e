/** Proves that seeds still give the recorded results, for the runs that answers.test.ts omits. */
import { expect, test } from 'vitest';
import { answers, isShortRun, recordedAnswers } from './answers.ts';

test('the long runs and further seeds are the recorded ones (main.ts records new ones)', () => {
  const isLeft = (name) => !isShortRun(name);
  expect(answers(isLeft)).toEqual(recordedAnswers(isLeft));
});
