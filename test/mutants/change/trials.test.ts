/** Proves that a mutant's verdict, such as killed or survived, follows from the test runs. */
import { expect, test } from 'vitest';
import { Trials } from './trials.ts';

/**
 * Runs mutation testing with fake test files. Each lists the mutants whose code it `reaches`, that
 * it `kills`, and with which it `hangs`. Returns the verdicts, and the runs as `test:mutant`.
 */
async function trials(files, { mutants = 1, secondsEach = 999, total = 999, workers = 1 } = {}) {
  const [verdicts, runs] = [[], []];
  let left = total;
  const tests = Object.entries(files).map(([name, file]) => ({
    name,
    seconds: 1,
    relevance: 1,
    ...file,
  }));
  await new Trials({
    candidates: Array.from({ length: mutants }, () => tests),
    workers,
    secondsEach,
    secondsLeft: () => left,
    onVerdict(mutant, { kind, reason }) {
      verdicts[mutant] = `${kind}: ${reason}`;
    },
    async run(name, mutant, maxSeconds) {
      const { reaches = [], kills = [], hangs = [], isBroken, takes = 3 } = files[name];
      runs.push(`${name}:${mutant}`);
      const seconds = hangs.includes(mutant) ? maxSeconds : Math.min(takes, maxSeconds);
      left -= seconds;
      const ended = isBroken || kills.includes(mutant) ? 'failed' : 'passed';
      return {
        outcome: seconds === maxSeconds ? 'timed out' : ended,
        reached: new Set(reaches),
        seconds,
      };
    },
  }).run();
  return { verdicts, runs };
}

test.each([
  ['killed: a failed', { a: { reaches: [0], kills: [0] } }],
  ['killed: a timed out', { a: { reaches: [0], hangs: [0] } }],
  ['survived: executed by b', { a: {}, b: { reaches: [0], relevance: 0 } }],
  ['not reached: none of the 2', { a: {}, b: {}, unrelated: { seconds: 5000, relevance: 0 } }],
  ['not measured', { a: {}, tooLong: { reaches: [0], seconds: 5000 } }],
  ['not measured', { broken: { reaches: [0], isBroken: true } }],
  ['not measured', { flaky: { kills: [0] } }],
  ['survived: executed by slow', { slow: { reaches: [0], takes: 40 } }],
])('the verdict is "%s" for %j', async (verdict, files) => {
  expect((await trials(files)).verdicts).toEqual([expect.stringContaining(verdict)]);
});

test('cheap and relevant tests run first, until the time for a mutant is used up', async () => {
  const files = {
    costly: { reaches: [0], seconds: 50 },
    cheap: { reaches: [0] },
    relevant: { reaches: [0], relevance: 9 },
  };
  expect((await trials(files, { secondsEach: 5 })).runs).toEqual(['relevant:0', 'cheap:0']);
});

test.each([1, 2])(
  'with %i workers, no test runs against a mutant whose code it does not reach',
  async (workers) => {
    const files = { a: {}, b: { reaches: [0, 1], kills: [0, 1] } };
    const { verdicts, runs } = await trials(files, { mutants: 2, workers });
    expect(verdicts).toEqual(['killed: b failed', 'killed: b failed']);
    expect(runs.toSorted()).toEqual(['a:0', 'b:0', 'b:1', 'b:null']);
  },
);
