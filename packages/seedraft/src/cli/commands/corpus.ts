/** `seedraft corpus`: combines the results of several hosts into one campaign. */
import { writeFileSync } from 'node:fs';
import {
  commandLine,
  EXIT,
  readText,
  UsageError,
  writeProblem,
} from '../../../../support/src/index.ts';
import {
  type CampaignLine,
  type CampaignReport,
  type CampaignVerdict,
  campaignVerdict,
  checkVacuity,
  findConfig,
  formatSeeds,
  isTorn,
  listFailure,
  type Merged,
  merge,
  missingFrom,
  NO_CONFIG,
  type PublishFlags,
  parseLine,
  parseSeeds,
  publicationOf,
  type SeedRange,
  type SeedsLine,
  strictnessOf,
  unusedWaiverNotes,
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
      'Gives the same campaign hash and exit code as if one host had run all seeds. The order ' +
        'of the files does not matter, and duplicates count once. Missing seeds fail the campaign.',
    )
    .argument('<file...>', 'result files, or - for stdin')
    .option('--seeds <N|A..B>', 'expected seeds: 1..N, or A..B (default: any range without gaps)')
    .option('--results <file>', 'write the merged results to this new file')
    .option('--junit <file>', 'also write JUnit XML')
    .use(addUntestedFlag)
    .use(addVerboseFlag)
    .option('--json', 'print one JSON object on stdout')
    .examples(
      ['fuzz swarm --seeds 3000 --shard 2/3 --results 2.ndjson', 'on one of three hosts'],
      ['corpus merge *.ndjson --seeds 3000', 'one verdict for all seeds'],
    )
    .runs((files: string[], flags: MergeFlags) => mergeFiles(files, flags));
}

async function mergeFiles(files: readonly string[], flags: MergeFlags): Promise<number> {
  const expected = flags.seeds === undefined ? null : parseSeeds(flags.seeds);
  if (flags.seeds !== undefined && expected === null) {
    throw new UsageError(`--seeds ${flags.seeds}: say how many (3000), or which (1..3000).`);
  }

  const { campaigns, seeds } = readAll(files);
  const merging = merge(campaigns, seeds);
  if (!merging.ok) throw new UsageError(merging.message);
  prepareJunit(flags);
  if (flags.results !== undefined) writeMerged(flags.results, merging.merged);
  const report = reportOf(merging.merged, expected, await configArgsOf(merging.merged), flags);
  return publish(await publicationOf(report, flags));
}

/** Returns the arguments that select the campaign's config on this machine. */
async function configArgsOf({ campaign: { configFile } }: Merged): Promise<readonly string[]> {
  return configFile === null ? (await findConfig(false)).words : ['--config', configFile];
}

/** Writes the merged results. Never overwrites a file, since it may be one of the inputs. */
function writeMerged(file: string, { campaign, sums }: Merged): void {
  const text = [campaign, ...sums].map((line) => `${JSON.stringify(line)}\n`).join('');
  try {
    writeFileSync(file, text, { flag: 'wx' });
  } catch (error) {
    throw new UsageError(`--results ${file} ${writeProblem(error)}.`);
  }
}

function readAll(files: readonly string[]): { campaigns: CampaignLine[]; seeds: SeedsLine[] } {
  const campaigns: CampaignLine[] = [];
  const seeds: SeedsLine[] = [];
  for (const file of files) {
    const lines = readText(file).split('\n');
    lines.forEach((text, index) => {
      if (text.trim() === '') return;
      const line = parseLine(text);
      if (!('error' in line)) {
        if (line.type === 'campaign') campaigns.push(line);
        else seeds.push(line);
      } else if (isTorn(text)) {
        // The host was stopped while it wrote this line. Its seeds are reported as missing.
        note(`${file}:${index + 1}: this line is cut off, so its results are left out`);
      } else throw new UsageError(`${file}:${index + 1}: ${line.error}.`);
    });
  }
  return { campaigns, seeds };
}

function reportOf(
  merged: Merged,
  asked: SeedRange | null,
  words: readonly string[],
  flags: UntestedFlag,
): CampaignReport {
  const { campaign, tally, covered, wallSeconds } = merged;
  const span = { first: covered[0]?.first ?? 1, last: covered.at(-1)?.last ?? 0 };
  const missing = missingFrom(asked ?? span, covered);

  const fileOf = (unit: number): string =>
    campaign.scenarios[unit % campaign.scenarios.length]!.file;
  const free = campaign.scenarios.filter(({ leavesAllToTheSeed }) => leavesAllToTheSeed).length;
  const vacuity = checkVacuity(free, campaign.scenarios.length, tally, campaign.expected);
  const result = { tally, interrupted: false, wallSeconds, workers: 1 };
  const standard = {
    strictness: strictnessOf(tally.units / campaign.scenarios.length, campaign.judged ?? [], flags),
    waive: campaign.waive,
    scenarios: campaign.judged ?? [],
  };
  const verdict = campaignVerdict(result, tally.failures, vacuity, standard);
  tally.warn(unusedWaiverNotes(verdict, standard));

  return {
    result,
    failures: tally.failures.map((unit) =>
      listFailure({ file: fileOf(unit.unit), text: '' }, unit, { ...NO_CONFIG, words }),
    ),
    ...(campaign.config !== null && { known: campaign.known ?? [] }),
    vacuity,
    verdict: withMergeProblems(verdict, merged.disagreements, missing),
    scenarios: campaign.scenarios.length,
    root: campaign.root,
    seeds: listOf(covered),
    missing: listOf(missing),
    lineOf: ({ unit, seed }) => commandLine('run', fileOf(unit), '--seed', seed, ...words),
  };
}

const listOf = (ranges: readonly SeedRange[]): string | null =>
  ranges.length === 0 ? null : ranges.map(formatSeeds).join(',');

/**
 * Adds the problems found by merging to a verdict. Disagreement between machines outranks a failed
 * run, which outranks missing seeds.
 */
function withMergeProblems(
  verdict: CampaignVerdict,
  disagreements: readonly string[],
  missing: readonly SeedRange[],
): CampaignVerdict {
  if (disagreements.length > 0) {
    return { ...verdict, exit: EXIT.nondeterminism, message: disagreements.join('; ') };
  }
  const isFinding = ![EXIT.pass, EXIT.inconclusive, EXIT.vacuity].some((at) => at === verdict.exit);
  if (isFinding || missing.length === 0) return verdict;
  return {
    ...verdict,
    exit: EXIT.inconclusive,
    message: `seeds ${listOf(missing)} are in none of the files`,
  };
}
