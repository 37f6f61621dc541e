/** Judges a campaign of `fuzz` that has ended, and formats its report. */

import { isMainThread } from 'node:worker_threads';
import { vacuityGaps } from '../../../../sim/src/index.ts';
import { EXIT } from '../../../support/src/index.ts';
import type { CampaignResult } from '../campaign/campaign.ts';
import type { DetailedFailure } from '../campaign/failure-detail.ts';
import type { SampledRun } from '../campaign/sample.ts';
import { formatSeeds, type SeedRange, seedsIn } from '../campaign/seeds.ts';
import { CampaignTally, type TallyRecord } from '../campaign/tally.ts';
import type { UnitResult } from '../campaign/unit.ts';
import { checkVacuity } from '../campaign/vacuity.ts';
import { campaignVerdict } from '../campaign/verdict.ts';
import { fullSeedsOf, strictnessOf, unusedWaiverNotes } from '../campaign/waivers.ts';
import { runCommand } from '../reporters/campaign-progress.ts';
import type { CampaignReport } from '../reporters/campaign-report.ts';
import { type Publication, type PublishFlags, publicationOf } from '../reporters/publication.ts';
import type { Survey } from './survey.ts';
import { uncalledNote } from './uncalled.ts';

export interface FuzzRequest extends Survey {
  readonly root: string;
  readonly seeds: SeedRange;
  readonly isOpenEnded: boolean;
  readonly flags: PublishFlags &
    Pick<CampaignReport, 'learn' | 'steer'> & {
      readonly failOnUntested?: boolean;
      readonly shard?: string;
    };
}

interface Ended {
  readonly request: FuzzRequest;
  readonly result: Omit<CampaignResult, 'tally'> & { readonly tally: TallyRecord };
  /** For a plain `fuzz`: its first seeds, which alone decide whether enough was tested. */
  readonly deciding: TallyRecord | undefined;
  readonly failures: readonly DetailedFailure[];
  /** The run to offer for a replay if the campaign has passed. */
  readonly example: UnitResult | undefined;
  /** The runs to repeat to find uncalled functions, if a protocol has passed the campaign. */
  readonly sample: readonly SampledRun[];
  /** The notes on what the faults have not reached. */
  readonly unreached: readonly string[];
  /** The width of the terminal, which a worker cannot see. */
  readonly columns: number;
}

export async function conclude(ended: Ended): Promise<Publication> {
  if (!isMainThread) process.stdout.columns = ended.columns;
  const { request, sample } = ended;
  const { flags, calmTails } = request;
  const report = reportOf(ended);
  if (report.verdict.exit === EXIT.pass || report.verdict.exit === EXIT.vacuity) {
    const uncalled = await uncalledNote(request, sample, Boolean(flags.verbose || flags.json));
    report.result.tally.warn([...calmTails, ...uncalled, ...ended.unreached]);
  }
  return await publicationOf(report, flags);
}

function reportOf(ended: Ended): CampaignReport {
  const { request, result: sent, failures, example } = ended;
  const { scenarios, randomScenarios, expected, flags, root, seeds, isOpenEnded } = request;
  const tally = new CampaignTally();
  tally.add(sent.tally);
  tally.warn(request.warnings);
  const result = { ...sent, tally };

  const deciding = new CampaignTally();
  deciding.add(ended.deciding ?? sent.tally);
  const vacuity = checkVacuity(randomScenarios, scenarios.length, deciding, expected);
  const standard = {
    strictness: strictnessOf(seedsIn(result.seeds), request.judged, flags),
    waive: request.waive,
    scenarios: request.judged,
  };
  const units = failures.map(({ unit }) => unit);
  const verdict = campaignVerdict(result, units, vacuity, standard, deciding);
  tally.warn(unusedWaiverNotes(verdict, standard));
  const overview = isOpenEnded &&
    verdict.exit === EXIT.pass &&
    example && {
      replay: runCommand(request, example),
      isShort: seedsIn(result.seeds) < fullSeedsOf(request.judged),
      gaps: randomScenarios > 0 ? vacuityGaps(tally, expected) : [],
    };

  const rest = { first: result.seeds.last + 1, last: seeds.last };
  return {
    result,
    failures,
    ...(request.bundle && { known: request.known }),
    vacuity,
    verdict,
    scenarios: scenarios.length,
    root,
    ...(flags.learn !== undefined && { learn: flags.learn }),
    ...(flags.steer !== undefined && { steer: flags.steer }),
    seeds: formatSeeds(result.seeds),
    // Without --seeds no range was requested, so no seeds count as missing.
    missing: isOpenEnded ? null : formatSeeds(rest),
    isOpenEnded,
    ...(overview && { overview }),
    lineOf: (run) => runCommand(request, run),
  };
}
