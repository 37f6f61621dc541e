/**
 * `npm run mutants -- --since COMMIT` mutates the lines of a change. See
 * test/README.md.
 */
import { parseArgs } from 'node:util';
import { UsageError } from 'seedraft';
import { sourceFiles } from '../../../scripts/link/paths.mjs';
import { type Change, changeSince, commitsSince } from '../../coverage/change.ts';
import { positive, runCommand } from '../../tools/developer-command.ts';
import { drawn, type FileMutation, mutationsInFile } from '../generated/mutations.ts';
import { ROOT } from '../root.ts';
import { compiles, LENIENT, TypeChecker } from '../types.ts';
import { createSandbox } from './sandbox.ts';
import { relevanceIn, type TestFile, testFiles } from './test-files.ts';
import { Trials, type Verdict } from './trials.ts';

const USAGE = `npm run mutants -- --since COMMIT [FILTER...] [options]

  FILTERs       run only the test files whose path contains one (default: any, the most promising first)
  --sample N    the number of mutants that compile (default 30)
  --draw TEXT   the seed of the sample (default 1)
  --id ID       test this mutant in place of a sample; may be repeated
  --seconds N   once a test has executed a mutant, start further tests for this long (default 45)
  --minutes N   start no test that would end later than this after the build (default 13)
  --workers N   test files to run in parallel (default 2)`;

async function mutate(change: Change): Promise<FileMutation[]> {
  const all: FileMutation[] = [];
  for (const file of sourceFiles(ROOT)) {
    const lines = change.get(file);
    if (lines) all.push(...(await mutationsInFile(file)).filter(({ line }) => lines.has(line)));
  }
  return all;
}

function firstThatCompile(candidates: readonly FileMutation[], count: number): FileMutation[] {
  const types = new TypeChecker(candidates, { ...LENIENT, types: ['node'] });
  const sample: FileMutation[] = [];
  for (const one of candidates) if (sample.length < count && compiles(types, one)) sample.push(one);
  return sample;
}

function testsMatching(filters: readonly string[]): TestFile[] {
  const all = testFiles(ROOT);
  const unknown = filters.find((part) => !all.some(({ name }) => name.includes(part)));
  if (unknown !== undefined)
    throw new UsageError(`no test file has ${unknown} in its path. Leave it out to use any test`);
  return all.filter(
    ({ name }) => filters.length === 0 || filters.some((part) => name.includes(part)),
  );
}

function summaryOf(verdicts: readonly Verdict[]): string {
  const count = (kind: Verdict['kind']): number =>
    verdicts.filter((one) => one.kind === kind).length;
  const [killed, survived] = [count('killed'), count('survived')];
  const decided = killed + survived;
  const score = decided === 0 ? '' : ` (${((100 * killed) / decided).toFixed(1)} %)`;
  return [
    `${decided} of ${verdicts.length} mutants were decided: ${killed} killed${score}, ${survived} survived.`,
    `Outside the score: ${count('not reached')} not reached, ${count('not measured')} not measured.`,
  ].join('\n');
}

await runCommand(async (folder) => {
  const { values, positionals: filters } = parseArgs({
    allowPositionals: true,
    options: {
      help: { type: 'boolean' },
      since: { type: 'string', default: 'HEAD' },
      sample: { type: 'string', default: '30' },
      draw: { type: 'string', default: '1' },
      id: { type: 'string', multiple: true },
      seconds: { type: 'string', default: '45' },
      minutes: { type: 'string', default: '13' },
      workers: { type: 'string', default: '2' },
    },
  });
  if (values.help) return console.log(USAGE);
  const [count, workers] = [positive('sample', values.sample), positive('workers', values.workers)];
  const secondsEach = positive('seconds', values.seconds);
  const deadline = 60 * positive('minutes', values.minutes);
  const tests = testsMatching(filters);

  const all = await mutate(changeSince(ROOT, values.since));
  const named = values.id?.map((id) => {
    const mutant = all.find((one) => one.id === id);
    if (mutant !== undefined) return mutant;
    throw new UsageError(`the change has no mutant ${id}. Leave --id out to draw a new sample`);
  });
  const sample = firstThatCompile(
    named ?? drawn(all, all.length, values.draw),
    named?.length ?? count,
  );
  console.log(`The change has ${all.length} mutants. Testing ${sample.length} that compile.`);
  if (sample.length === 0) return;

  const relevance = relevanceIn(ROOT, commitsSince(ROOT, values.since));
  const verdicts = new Map<string, Verdict>();
  const trials = new Trials({
    candidates: sample.map(({ file }) =>
      tests.map((test) => ({ ...test, relevance: relevance(test.name, file) })),
    ),
    run: await createSandbox(folder, sample),
    workers,
    secondsEach,
    secondsLeft: () => deadline - process.uptime(),
    onVerdict(mutant, verdict) {
      const { id, file, line, title } = sample[mutant]!;
      verdicts.set(id, verdict);
      console.log(`${id}  ${file}:${line}  ${title}\n    ${verdict.kind}: ${verdict.reason}`);
    },
  });
  await trials.run();

  for (const test of trials.broken) console.log(`${test} is broken: it fails without a mutant.`);
  console.log(`\n${summaryOf([...verdicts.values()])}`);
  const alive = [...verdicts].filter(([, { kind }]) => kind !== 'killed');
  if (alive.length === 0) return;
  const ids = alive.map(([id]) => `--id ${id}`).join(' ');
  console.log(
    `To test again those that were not killed: npm run mutants -- --since ${values.since} ${ids}`,
  );
});
