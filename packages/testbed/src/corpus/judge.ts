/**
 * A campaign's report, as a pure function of its records. `corpus merge` passes the records of all
 * shards, and `fuzz` those of its own.
 */
import { isDeepStrictEqual } from 'node:util';
import { identityText } from '../../../../sim/src/index.ts';
import { commandLine, EXIT } from '../../../support/src/index.ts';
import { type DetailedFailure, listFailure } from '../campaign/failure-detail.ts';
import { listSeeds, missingFrom, type SeedRange, seedsOfShard } from '../campaign/seeds.ts';
import { CampaignTally } from '../campaign/tally.ts';
import { checkVacuity } from '../campaign/vacuity.ts';
import { campaignVerdict } from '../campaign/verdict.ts';
import { strictnessOf, unusedWaiverNotes } from '../campaign/waivers.ts';
import type { CampaignReport } from '../reporters/campaign-report.ts';
import type { CorpusLine, EndLine, SeedsLine } from './line.ts';
import { type Merged, merge, runKey } from './merge.ts';

export interface Question {
  /**
   * - `campaign`: every shard that the records speak of must be there.
   * - `shard`: the records are those of this process, and are judged by themselves.
   * - `part`: likewise, but a later merge judges whether enough was tested.
   */
  readonly scope: 'campaign' | 'shard' | 'part';
  /** These seeds must have run, even if a time limit has ended a shard. */
  readonly seeds?: SeedRange | undefined;
  readonly failOnUntested?: boolean | undefined;
  /** The arguments that select the config, for printed commands. */
  readonly words: readonly string[];
  /** The failures that have a run folder or a diagnosis. */
  readonly details?: readonly DetailedFailure[];
}

/** Naming more would not help. */
const SHARDS_NAMED = 1000;

/** Throws UsageError if the records cannot be merged. */
export function judge(records: readonly CorpusLine[], question: Question): CampaignReport {
  const merged = merge(records);
  const { campaign, shards, ends, blocks, covered, failures } = merged;
  const { scenarios, judged = [], waive } = campaign;
  const { scope, words } = question;

  const asked = shards.map((one) => (scope === 'campaign' ? one.whole : seedsOfShard(one)));
  const span = spanOf(question.seeds && asked.length === 0 ? [] : [...asked, ...covered]);
  const isOpenEnded = shards.some((one) => one.isOpenEnded);
  const tally = tallyOf(merged);
  const deciding =
    shards.length > 0 && shards.every(({ minSeeds }) => minSeeds !== undefined)
      ? sumOf(blocks.filter(({ last }) => last < span.first + shards[0]!.minSeeds!))
      : tally;

  const random = scenarios.filter(({ leavesAllToTheSeed }) => leavesAllToTheSeed).length;
  const vacuity = checkVacuity(random, scenarios.length, deciding, campaign.expected);
  const failOnUntested = [question, ...shards].some((one) => one.failOnUntested);
  const strictness =
    scope === 'part'
      ? 'none'
      : strictnessOf(tally.units / scenarios.length, judged, { failOnUntested });
  const standard = { strictness, waive, scenarios: judged };

  const withoutFaults = ends.find((one) => one.withoutFaults)?.withoutFaults;
  const result = {
    tally,
    interrupted: scope !== 'campaign' && ends.some(({ reason }) => reason === 'interruption'),
    uncountedReasons: ends.flatMap((one) => one.uncountedReasons ?? []),
    isFutile: ends.some(({ reason }) => reason === 'futility'),
    ...(withoutFaults && { withoutFaults }),
    wallSeconds: blocks.reduce((sum, { wallSeconds }) => sum + wallSeconds, 0),
    workers: 1,
  };
  const lacks = scope === 'campaign' ? lacksOf(merged, span, question.seeds) : [];
  const { disagreements } = merged;
  const verdict = campaignVerdict(
    { ...result, lacks, disagreements },
    failures,
    vacuity,
    standard,
    deciding,
  );
  tally.warn(unusedWaiverNotes(verdict, standard));
  if (verdict.exit === EXIT.pass || verdict.exit === EXIT.vacuity) tally.warn(campaign.calmTails);

  const fileOf = (unit: number): string => scenarios[unit % scenarios.length]!.file;
  const details = new Map(question.details?.map((one) => [runKey(one.unit), one]));
  const files = new Set(scenarios.map(({ file }) => file));
  const wanted = question.seeds ?? (isOpenEnded ? undefined : span);
  return {
    result,
    failures: failures.map(
      (unit) => details.get(runKey(unit)) ?? listFailure(fileOf(unit.unit), unit, words),
    ),
    ...(campaign.config !== null && { known: campaign.known ?? [] }),
    vacuity,
    verdict,
    scenarios: files.size,
    hasRepeats: files.size < scenarios.length,
    root: campaign.root,
    seeds: listSeeds(covered),
    missing: listSeeds(wanted ? missingFrom(wanted, covered) : []),
    isOpenEnded,
    lineOf: ({ unit, seed }) => commandLine('run', fileOf(unit), '--seed', seed, ...words),
  };
}

const spanOf = (ranges: readonly SeedRange[]): SeedRange => ({
  first: ranges.reduce((least, { first }) => Math.min(least, first), Infinity),
  last: ranges.reduce((most, { last }) => Math.max(most, last), 0),
});

function sumOf(blocks: readonly SeedsLine[]): CampaignTally {
  const sum = new CampaignTally();
  for (const { tally } of blocks) sum.add(tally);
  return sum;
}

/** Each shard repeats the runs before the first seed, so they add only what no seed has met. */
function tallyOf({ campaign, blocks, ends }: Merged): CampaignTally {
  const tally = sumOf(blocks);
  tally.warn(campaign.warnings);
  for (const run of ends.flatMap((one) => [...one.knownAlone, one.withoutFaults ?? []].flat())) {
    const met = new Set(tally.tolerated.map(({ identity }) => identityText(identity)));
    const known = run.known?.filter((one) => !met.has(identityText(one))) ?? [];
    if (known.length > 0) tally.tolerate({ ...run, known });
  }
  return tally;
}

/** Says what keeps the records from being those of a whole campaign. */
function lacksOf(
  { shards, ends, covered }: Merged,
  span: SeedRange,
  demanded?: SeedRange,
): string[] {
  const finished = ends.filter(({ reason }) => reason !== 'interruption');
  const lacks = new Set<string>();
  const cuts = new Map(shards.map((one) => [JSON.stringify([one.whole, one.count]), one]));
  for (const { whole, count } of cuts.values()) {
    for (let index = 1; index <= Math.min(count, SHARDS_NAMED); index += 1) {
      const seeds = seedsOfShard({ whole, index, count });
      const starts = shards.filter(
        (one) => one.index === index && one.count === count && isDeepStrictEqual(one.whole, whole),
      );
      const timeLimit = Math.max(...starts.map((one) => one.timeLimit ?? Infinity));
      const isOwnEnd = ({ first, last, reason, timeLimit: ranFor = 0 }: EndLine): boolean =>
        first === seeds.first && last === seeds.last && (reason !== 'time' || ranFor >= timeLimit);
      // Other commands may have run the seeds that the shard has left.
      const isMadeUp =
        missingFrom(seeds, covered).length === 0 &&
        missingFrom({ ...seeds, first: seeds.last }, finished).length === 0;
      if (finished.some(isOwnEnd) || isMadeUp) continue;
      const hasBegun = shards.some((one) => seedsOfShard(one).first === seeds.first);
      const name = count === 1 ? 'the campaign' : `shard ${index}/${count}`;
      lacks.add(`${name} ${hasBegun ? 'was interrupted' : 'has no results'}`);
    }
  }
  if (lacks.size > 0 && shards.some(({ isOpenEnded }) => isOpenEnded)) return [...lacks];

  const leftOut = finished.map(({ next, last }) => ({ first: next, last }));
  const missing = [
    ...(demanded ? missingFrom(demanded, covered) : []),
    ...missingFrom(span, [...covered, ...leftOut, ...(demanded ? [demanded] : [])]),
  ];
  if (missing.length > 0) lacks.add(`seeds ${listSeeds(missing)} are in none of the files`);
  return [...lacks];
}
