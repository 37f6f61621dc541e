/** Judges the records of `fuzz`, adds what only this process knows, and formats the report. */

import { isMainThread } from 'node:worker_threads';
import { vacuityGaps } from '../../../../sim/src/index.ts';
import { EXIT } from '../../../support/src/index.ts';
import type { CampaignResult } from '../campaign/campaign.ts';
import type { DetailedFailure } from '../campaign/failure-detail.ts';
import type { SampledRun } from '../campaign/sample.ts';
import type { SeedRange, Shard } from '../campaign/seeds.ts';
import type { UnitResult } from '../campaign/unit.ts';
import { fullSeedsOf } from '../campaign/waivers.ts';
import { judge } from '../corpus/judge.ts';
import type { CorpusLine } from '../corpus/line.ts';
import type { CampaignReport } from '../reporters/campaign-report.ts';
import { type Publication, type PublishFlags, publicationOf } from '../reporters/publication.ts';
import type { Survey } from './survey.ts';
import { uncalledNote } from './uncalled.ts';

export interface FuzzRequest extends Survey {
  readonly root: string;
  readonly shard: Shard;
  /** The seeds of this shard. */
  readonly seeds: SeedRange;
  readonly isOpenEnded: boolean;
  readonly flags: PublishFlags &
    Pick<CampaignReport, 'learn' | 'steer'> & { readonly results?: string };
}

interface Ended {
  readonly request: FuzzRequest;
  readonly records: readonly CorpusLine[];
  readonly effort: Pick<CampaignResult, 'uncounted' | 'wallSeconds' | 'workers'>;
  readonly details: readonly DetailedFailure[];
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
  const { request, details, example } = ended;
  const { flags, words, scenarios } = request;
  // Without a file of results, no merge can judge the shard.
  const scope = request.shard.count > 1 && flags.results !== undefined ? 'part' : 'shard';
  const judged = judge(ended.records, { scope, words, details });
  const { tally } = judged.result;
  const { exit } = judged.verdict;

  if (exit === EXIT.pass || exit === EXIT.vacuity) {
    const showsAll = Boolean(flags.verbose || flags.json);
    const uncalled = await uncalledNote(request, ended.sample, showsAll);
    tally.warn([...uncalled, ...ended.unreached, ...request.hints]);
  }
  const overview = request.isOpenEnded &&
    exit === EXIT.pass &&
    example && {
      replay: judged.lineOf(example),
      isShort: tally.units < fullSeedsOf(request.judged) * scenarios.length,
      gaps: request.areRandom.includes(true) ? vacuityGaps(tally, request.expected) : [],
    };
  const report = {
    ...judged,
    result: { ...judged.result, ...ended.effort },
    ...(flags.learn !== undefined && { learn: flags.learn }),
    ...(flags.steer !== undefined && { steer: flags.steer }),
    ...(overview && { overview }),
  };
  return await publicationOf(report, flags);
}
