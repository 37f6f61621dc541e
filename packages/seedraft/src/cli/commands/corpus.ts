/** `seedraft corpus`: combines the results of several hosts into one campaign. */
import { writeFileSync } from 'node:fs';
import { readText, UsageError, writeProblem } from '../../../../support/src/index.ts';
import {
  type CorpusLine,
  FORMAT_WITHOUT_SHARDS,
  findConfig,
  isTorn,
  judge,
  linesText,
  type PublishFlags,
  parseLine,
  parseSeeds,
  publicationOf,
} from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { note } from '../output.ts';
import { prepareJunit, publish } from '../shared/publish.ts';
import { addUntestedFlag, addVerboseFlag, type UntestedFlag } from '../shared/scenario-flags.ts';

interface MergeFlags extends PublishFlags, UntestedFlag {
  readonly seeds?: string;
  readonly results?: string;
}

export function addCorpus(program: CliCommand): void {
  const command = program
    .command('corpus')
    .description('Works on files that `fuzz --results FILE` wrote.');
  command
    .command('merge')
    .summary('merge the results of several hosts into one campaign')
    .description(
      'Judges the shards as `fuzz` judges one. The order of the files does not matter, and ' +
        'duplicates count once. Fails if a shard has failed, is missing, was interrupted, or ran other code.',
    )
    .argument('<file...>', 'result files, or - for stdin')
    .option('--seeds <N|A..B>', 'also fail unless these seeds have run: 1..N, or A..B')
    .option('--results <file>', 'write the merged results to this new file')
    .option('--junit <file>', 'also write JUnit XML')
    .use(addUntestedFlag)
    .use(addVerboseFlag)
    .option('--json', 'print one JSON object on stdout')
    .examples(
      ['fuzz swarm --seeds 3000 --shard 2/3 --results 2.ndjson', 'on one of three hosts'],
      ['corpus merge *.ndjson', 'one verdict for all seeds'],
    )
    .runs((files: string[], flags: MergeFlags) => mergeFiles(files, flags));
}

async function mergeFiles(files: readonly string[], flags: MergeFlags): Promise<number> {
  const seeds = flags.seeds === undefined ? undefined : parseSeeds(flags.seeds);
  if (seeds === null) {
    throw new UsageError(`--seeds ${flags.seeds}: say how many (3000), or which (1..3000).`);
  }

  const records = readAll(files);
  const campaign = records.find((line) => line.type === 'campaign');
  const file = campaign?.configFile;
  const words = file ? ['--config', file] : (await findConfig(false)).words;
  const { failOnUntested } = flags;
  const report = judge(records, { scope: 'campaign', seeds, failOnUntested, words });
  if (campaign!.corpus === FORMAT_WITHOUT_SHARDS && seeds === undefined)
    note('These files of an earlier version do not say which seeds were asked for: give --seeds.');
  prepareJunit(flags);
  if (flags.results !== undefined) writeMerged(flags.results, records);
  return publish(await publicationOf(report, flags));
}

/** Never overwrites a file, since it may be one of the inputs. */
function writeMerged(file: string, records: readonly CorpusLine[]): void {
  try {
    writeFileSync(file, linesText(records), { flag: 'wx' });
  } catch (error) {
    throw new UsageError(`--results ${file} ${writeProblem(error)}.`);
  }
}

/** Returns the distinct lines of the files. */
function readAll(files: readonly string[]): CorpusLine[] {
  const records = new Map<string, CorpusLine>();
  for (const file of files) {
    for (const [index, text] of readText(file).split('\n').entries()) {
      if (text.trim() === '') continue;
      const line = parseLine(text);
      if (!('error' in line)) records.set(text, line);
      // The host was stopped while it wrote this line. The verdict says what is missing.
      else if (isTorn(text))
        note(`${file}:${index + 1}: this line is cut off, so its results are left out`);
      else throw new UsageError(`${file}:${index + 1}: ${line.error}.`);
    }
  }
  return [...records.values()];
}
