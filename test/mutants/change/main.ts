/**
 * `npm run mutants -- --since COMMIT` mutates the lines of a change. See
 * docs/project/development.md.
 */
import { chmodSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { UsageError } from 'seedraft';
import { type Module, readModules } from '../../coverage/build.ts';
import { type Change, changeSince } from '../../coverage/change.ts';
import { measure } from '../../coverage/measure.ts';
import { readRecords } from '../../coverage/records.ts';
import { positive, runCommand } from '../../tools/developer-command.ts';
import { drawn, type FileMutation, mutationsInFile } from '../generated/mutations.ts';
import { mapConcurrently } from '../parallel.ts';
import { ROOT } from '../root.ts';
import { compiles, LENIENT, TypeChecker } from '../types.ts';
import { Sandbox } from './sandbox.ts';
import { Trials, testsReaching } from './trial.ts';

const USAGE = `npm run mutants -- --since COMMIT [FILTER...] [options]

  FILTERs       first measure the coverage of the test files whose path contains one. Without any,
                the records of \`npm run coverage\` are used; if there are none, all tests are measured
  --sample N    the number of mutants that compile (default 60)
  --draw TEXT   the seed of the sample (default 1)
  --id ID       test this mutant in place of a sample; may be repeated
  --seconds N   start no further test file after this CPU time for one mutant (default 120)
  --workers N   mutants to test in parallel (default 2)`;

async function mutate(modules: readonly Module[], change: Change): Promise<FileMutation[]> {
  const all: FileMutation[] = [];
  for (const { file } of modules) {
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

await runCommand(async (folder) => {
  const { values, positionals: filters } = parseArgs({
    allowPositionals: true,
    options: {
      help: { type: 'boolean' },
      since: { type: 'string', default: 'HEAD' },
      sample: { type: 'string', default: '60' },
      draw: { type: 'string', default: '1' },
      id: { type: 'string', multiple: true },
      seconds: { type: 'string', default: '120' },
      workers: { type: 'string', default: '2' },
    },
  });
  if (values.help) return console.log(USAGE);
  const [count, workers] = [positive('sample', values.sample), positive('workers', values.workers)];
  const trials = new Trials(positive('seconds', values.seconds));

  const change = changeSince(ROOT, values.since);
  const modules = readModules(ROOT);
  const all = await mutate(modules, change);
  const named = values.id?.map((id) => {
    const mutant = all.find((one) => one.id === id);
    if (mutant !== undefined) return mutant;
    throw new UsageError(`the change has no mutant ${id}. Leave --id out to draw a new sample`);
  });
  const sample = firstThatCompile(named ?? drawn(all, all.length, values.draw), count);
  console.log(`The change has ${all.length} mutants. Testing ${sample.length} that compile.`);
  if (sample.length === 0) return;

  if (filters.length > 0 || readRecords(ROOT).length === 0) await measure(modules, filters, folder);
  const records = readRecords(ROOT);
  // Database servers run as another user, who must reach the cache.
  chmodSync(folder, 0o755);
  const idle: Sandbox[] = [];
  const verdicts = await mapConcurrently(sample, workers, async (mutant) => {
    const { id, file, line, title } = mutant;
    const sandbox = idle.pop() ?? new Sandbox(path.join(folder, id));
    const { places } = modules.find((module) => module.file === file)!;
    const verdict = await trials.run(mutant, testsReaching(mutant, places, records), sandbox);
    idle.push(sandbox);
    console.log(`${id}  ${file}:${line}  ${title}\n    ${verdict.text}`);
    return verdict;
  });

  for (const { test } of [...records.filter(({ isPassed }) => !isPassed), ...trials.broken])
    console.log(`${test} was left out, since it fails without a mutant.`);
  const killed = verdicts.filter(({ isKilled }) => isKilled).length;
  const percent = ((100 * killed) / sample.length).toFixed(1);
  console.log(`\n${killed} of ${sample.length} mutants were killed (${percent} %).`);
  if (killed < sample.length)
    console.log(
      `After an edit of a function or its tests, name them: npm run mutants -- --since ${values.since} TEST_FILE`,
    );
});
