/**
 * Merges the results of many machines into one campaign. Merging is commutative and idempotent: the
 * order of the files does not matter, and a block that occurs in several files is counted once. If
 * they disagree about a block, that is a finding: the same seeds had different results.
 */
import { formatSeeds, type SeedRange } from '../campaign/seeds.ts';
import { CampaignTally } from '../campaign/tally.ts';
import { type CampaignLine, CORPUS_FORMAT, type SeedsLine } from './line.ts';

export interface Merged {
  readonly campaign: CampaignLine;
  readonly tally: CampaignTally;
  /** The counted ranges, ascending, with a gap of at least one seed between them. */
  readonly covered: readonly SeedRange[];
  /**
   * The same results as one line for each range of `covered`. Merging them again gives the same
   * result.
   */
  readonly sums: readonly SeedsLine[];
  /** Blocks for which two machines had different results. */
  readonly disagreements: readonly string[];
  /** Real time, summed over all machines. */
  readonly wallSeconds: number;
}

export type MergeResult =
  { readonly ok: true; readonly merged: Merged } | { readonly ok: false; readonly message: string };

const refused = (message: string): MergeResult => ({ ok: false, message });

export function merge(
  campaigns: readonly CampaignLine[],
  lines: readonly SeedsLine[],
): MergeResult {
  const [campaign] = campaigns;
  if (campaign === undefined) return refused('These files hold no results.');
  const other = campaigns.find(({ id }) => id !== campaign.id);
  if (other !== undefined) return refused(differenceBetween(campaign, other));
  const stray = lines.find(({ id }) => id !== campaign.id);
  if (stray !== undefined) {
    return refused(
      `Seeds ${formatSeeds(stray)} belong to campaign ${stray.id}, but none of these files has the line that describes that campaign.`,
    );
  }
  return mergeSeeds(campaign, lines);
}

/**
 * Orders lines by their first seed, and then the longest range first, so that a nested range
 * follows the one that contains it.
 */
const inOrder = (a: SeedsLine, b: SeedsLine): number =>
  a.first - b.first || b.last - a.last || (a.tally.hash < b.tally.hash ? -1 : 1);

function mergeSeeds(campaign: CampaignLine, lines: readonly SeedsLine[]): MergeResult {
  const parts: Part[] = [];
  const disagreements: string[] = [];
  let before: SeedsLine | null = null;
  for (const line of [...lines].sort(inOrder)) {
    if (before !== null && line.first <= before.last) {
      if (line.last > before.last) return refused(overlapOf(before, line));
      if (line.first === before.first && line.last === before.last && disagree(line, before)) {
        disagreements.push(
          `seeds ${formatSeeds(line)} gave ${before.tally.hash} on one host and ${line.tally.hash} on another`,
        );
      }
      continue;
    }

    const { first, last } = line;
    if (parts.at(-1)?.last !== first - 1) {
      parts.push({ first, last, wallSeconds: 0, tally: new CampaignTally() });
    }
    const part = parts.at(-1)!;
    part.last = last;
    part.wallSeconds += line.wallSeconds;
    part.tally.add(line.tally);
    before = line;
  }

  const sums = parts.map((part) => sumOf(campaign, part));
  const tally = new CampaignTally();
  for (const sum of sums) tally.add(sum.tally);
  const covered = parts.map(({ first, last }) => ({ first, last }));
  const wallSeconds = parts.reduce((seconds, part) => seconds + part.wallSeconds, 0);
  return { ok: true, merged: { campaign, tally, covered, sums, disagreements, wallSeconds } };
}

/** A range of seeds without gaps. */
interface Part {
  readonly first: number;
  last: number;
  wallSeconds: number;
  readonly tally: CampaignTally;
}

function sumOf({ id }: CampaignLine, { first, last, wallSeconds, tally }: Part): SeedsLine {
  const rounded = Math.round(wallSeconds * 1000) / 1000;
  const record = tally.record();
  return {
    corpus: CORPUS_FORMAT,
    type: 'seeds',
    id,
    first,
    last,
    wallSeconds: rounded,
    tally: record,
  };
}

const disagree = (a: SeedsLine, b: SeedsLine): boolean => a.tally.hash !== b.tally.hash;

const overlapOf = (before: SeedsLine, line: SeedsLine): string =>
  `Seeds ${formatSeeds(before)} and ${formatSeeds(line)} overlap in part, so they cannot be added up. ` +
  'Leave one of the two files out, and rerun the seeds that only that file contains.';

function differenceBetween(a: CampaignLine, b: CampaignLine): string {
  const parts: [string, string, string][] = [
    ['versions', a.version, b.version],
    ['builds', `${a.build} ${a.commit}`, `${b.build} ${b.commit}`],
    ['roots', a.root || '(default)', b.root || '(default)'],
    ['configs', a.config ?? '(none)', b.config ?? '(none)'],
  ];
  const found = parts.filter(([, left, right]) => left !== right);
  const what =
    found.length === 0
      ? 'other scenarios or learned seeds'
      : found.map(([name, left, right]) => `other ${name}: ${left} and ${right}`).join('; ');
  return `These are results of different campaigns (${what}), which cannot be merged.`;
}

/** The parts of `whole` that are not covered. */
export function missingFrom(whole: SeedRange, covered: readonly SeedRange[]): SeedRange[] {
  const missing: SeedRange[] = [];
  let next = whole.first;
  for (const { first, last } of covered) {
    if (first > next) missing.push({ first: next, last: Math.min(first - 1, whole.last) });
    next = Math.max(next, last + 1);
    if (next > whole.last) return missing;
  }
  if (next <= whole.last) missing.push({ first: next, last: whole.last });
  return missing;
}
