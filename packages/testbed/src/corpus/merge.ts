/**
 * Adds up the records of any number of shards. The order of the records does not matter, and a
 * block that occurs several times is counted once. A failure in any record is kept.
 */
import { UsageError } from '../../../support/src/index.ts';
import { formatSeeds, type SeedRange } from '../campaign/seeds.ts';
import { type UnitResult, withoutRepeatsOfSearch } from '../campaign/unit.ts';
import type { CampaignLine, CorpusLine, EndLine, SeedsLine, ShardLine } from './line.ts';

export interface Merged {
  readonly campaign: CampaignLine;
  readonly shards: readonly ShardLine[];
  readonly ends: readonly EndLine[];
  /** The blocks that count, in ascending order. No two share a seed. */
  readonly blocks: readonly SeedsLine[];
  /** Their seeds, with a gap between any two ranges. */
  readonly covered: readonly SeedRange[];
  /** Sorted by unit. */
  readonly failures: readonly UnitResult[];
  /** Blocks for which two machines had different results. */
  readonly disagreements: readonly string[];
}

/** Throws UsageError unless the records are of one campaign, on the same code. */
export function merge(lines: readonly CorpusLine[]): Merged {
  const campaign = commonCampaign(lines);
  assertSameFiles(lines);
  const shards = lines.filter((line) => line.type === 'shard');
  const ends = lines.filter((line) => line.type === 'end').sort((a, b) => a.first - b.first);
  const all = lines.filter((line) => line.type === 'seeds').sort(inOrder);

  const blocks: SeedsLine[] = [];
  const covered: SeedRange[] = [];
  const disagreements = new Set<string>();
  for (const [at, line] of all.entries()) {
    const [before, twin] = [blocks.at(-1), all[at - 1]];
    if (
      twin?.first === line.first &&
      twin.last === line.last &&
      twin.tally.hash !== line.tally.hash
    )
      disagreements.add(
        `seeds ${formatSeeds(line)} gave ${twin.tally.hash} on one host and ${line.tally.hash} on another`,
      );
    if (before !== undefined && line.last <= before.last) continue;
    if (before !== undefined && line.first <= before.last) throw overlapOf(before, line);
    blocks.push(line);
    const { first } = before?.last === line.first - 1 ? covered.pop()! : line;
    covered.push({ first, last: line.last });
  }

  const failures = failuresIn(all, ends, campaign.scenarios.length);
  return { campaign, shards, ends, blocks, covered, failures, disagreements: [...disagreements] };
}

/** A range that lies in another comes after it. */
const inOrder = (a: SeedsLine, b: SeedsLine): number =>
  a.first - b.first || b.last - a.last || (a.tally.hash < b.tally.hash ? -1 : 1);

/** Names a run. The runs before the first seed share its unit. */
export const runKey = ({ unit, seed }: UnitResult): string => `${unit} ${seed}`;

function failuresIn(
  blocks: readonly SeedsLine[],
  ends: readonly EndLine[],
  scenarios: number,
): UnitResult[] {
  // What a shard says at its end replaces what it has said of the same run in a block.
  const all = [...blocks.map(({ tally }) => tally), ...ends].flatMap(({ failures }) => failures);
  const distinct = new Map(all.map((one) => [runKey(one), one]));
  const sorted = [...distinct.values()].sort((a, b) => a.unit - b.unit);
  const byShard = Map.groupBy(
    sorted,
    ({ unit }) => ends.find(({ last }) => unit < (last + 1) * scenarios) ?? unit,
  );
  return [...byShard.values()].flatMap((ofShard) => withoutRepeatsOfSearch(ofShard, scenarios));
}

function commonCampaign(lines: readonly CorpusLine[]): CampaignLine {
  const campaigns = lines.filter((line) => line.type === 'campaign');
  const [campaign] = campaigns;
  if (campaign === undefined) throw new UsageError('These files hold no results.');
  const other = campaigns.find(({ id }) => id !== campaign.id);
  if (other !== undefined) throw differentCampaigns(differenceBetween(campaign, other));
  const stray = lines.find(({ id }) => id !== campaign.id);
  if (stray === undefined) return campaign;
  throw new UsageError(
    `Some results belong to campaign ${stray.id}, but none of these files has the line that describes that campaign.`,
  );
}

/** Each seed reads other files, so only those that two shards have both read can be compared. */
function assertSameFiles(lines: readonly CorpusLine[]): void {
  const known = new Map<string, string>();
  for (const line of lines) {
    for (const [file, hash] of line.type === 'files' ? Object.entries(line.hashes) : []) {
      if (known.getOrInsert(file, hash) !== hash)
        throw differentCampaigns(`two versions of ${file}`);
    }
  }
}

const differentCampaigns = (what: string): UsageError =>
  new UsageError(
    `These are results of different campaigns (${what}), which cannot be merged. --results appends, so give each campaign new files.`,
  );

const overlapOf = (before: SeedsLine, line: SeedsLine): UsageError =>
  new UsageError(
    `Seeds ${formatSeeds(before)} and ${formatSeeds(line)} overlap in part, so they cannot be added up. ` +
      'Leave one of the two files out, and rerun the seeds that only that file contains.',
  );

function differenceBetween(a: CampaignLine, b: CampaignLine): string {
  const parts: [string, string, string][] = [
    ['versions', a.version, b.version],
    ['builds', `${a.build} ${a.commit}`, `${b.build} ${b.commit}`],
    ['roots', a.root || '(default)', b.root || '(default)'],
    ['configs', a.config ?? '(none)', b.config ?? '(none)'],
  ];
  const found = parts.filter(([, left, right]) => left !== right);
  return found.length === 0
    ? 'other scenarios or learned seeds'
    : found.map(([name, left, right]) => `other ${name}: ${left} and ${right}`).join('; ');
}
