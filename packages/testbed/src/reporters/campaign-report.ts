/**
 * The contents of a campaign's report, for all output formats: text, JSON, JUnit XML and GitHub.
 */
import type { KnownFinding } from '../../../../sim/src/index.ts';
import type { CampaignResult } from '../campaign/campaign.ts';
import type { DetailedFailure } from '../campaign/failure-detail.ts';
import type { UnitResult } from '../campaign/unit.ts';
import type { Vacuity } from '../campaign/vacuity.ts';
import type { CampaignVerdict } from '../campaign/verdict.ts';
import type { Overview } from './overview.ts';

export interface CampaignReport {
  /** The totals of the campaign. */
  readonly result: Pick<
    CampaignResult,
    'tally' | 'uncounted' | 'interrupted' | 'wallSeconds' | 'workers' | 'withoutFaults'
  >;
  /** All failures, including those after the counted seeds. */
  readonly failures: readonly DetailedFailure[];
  /** The config's known findings. Absent if the campaign has no config. */
  readonly known?: readonly KnownFinding[];
  readonly vacuity: Vacuity;
  readonly verdict: CampaignVerdict;
  readonly scenarios: number;
  /** Some scenarios were named several times, and so have run with more seeds than others. */
  readonly hasRepeats?: boolean;
  readonly root: string;
  /** The file of learned seeds, as given to --learn or --steer. */
  readonly learn?: string;
  readonly steer?: string;
  /** The completed seeds, as `1..640` or several ranges. Null if no seed was completed. */
  readonly seeds: string | null;
  /** The requested seeds that were not reached, in the same form. Null if there are none. */
  readonly missing: string | null;
  /** The time limit has decided the number of seeds. */
  readonly isOpenEnded?: boolean;
  readonly overview?: Overview;
  /** Returns the command that repeats a run. */
  readonly lineOf: (run: Pick<UnitResult, 'unit' | 'seed'>) => string;
}
