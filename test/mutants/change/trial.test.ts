/** Proves that a mutant meets the tests that reach it, and that only its own failures kill it. */
import { expect, test } from 'vitest';
import { Trials, testsReaching } from './trial.ts';

const record = (name, cpuSeconds, reached, isPassed = true) => ({
  test: name,
  cpuSeconds,
  reached,
  isPassed,
});
const at = (line) => ({ line, column: 0 });
const PLACES = [
  { key: 1, start: at(3), end: at(4) },
  { key: 2, start: at(2), end: at(6) },
];
const RECORDS = [
  record('slow', 50, [1, 2]),
  record('quick', 1, [1, 2]),
  record('outer', 50, [2]),
  record('elsewhere', 1, [9]),
  record('failing', 1, [1, 2], false),
];

test.each([
  [3, ['quick', 'slow']],
  [5, ['quick', 'slow', 'outer']],
  [1, ['quick', 'slow', 'outer']],
])('a mutant in line %i meets %j', (line, names) => {
  expect(testsReaching(at(line), PLACES, RECORDS).map((one) => one.test)).toEqual(names);
});

test.each([
  ['killed: quick failed', 999, (name, mutant) => name === 'quick' && mutant],
  ['SURVIVED 1 of the 3', 10, (name, mutant) => name === 'quick' && mutant],
  ['SURVIVED 2 of the 3', 999, (name) => name === 'quick'],
])('%s, within %i s', async (text, seconds, fails) => {
  const sandbox = { run: (one, mutant) => (fails(one.test, mutant) ? 'failed' : 'passed') };
  expect(await new Trials(seconds).run({}, RECORDS.slice(0, 3), sandbox)).toEqual({
    isKilled: text.startsWith('killed'),
    text: expect.stringContaining(text),
  });
});
