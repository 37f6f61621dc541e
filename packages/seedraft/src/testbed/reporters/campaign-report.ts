/**
 * The contents of a campaign's report, for all output formats: text, JSON, JUnit XML and GitHub.
 */
import type { CampaignResult } from '../campaign/campaign.ts';
import type { DetailedFailure } from '../campaign/failure-detail.ts';
import type { Undecided } from '../campaign/tally.ts';
import type { Vacuity } from '../campaign/vacuity.ts';
import type { CampaignVerdict } from '../campaign/verdict.ts';

export interface CampaignReport {
  /** The counted results. */
  readonly result: Pick<CampaignResult, 'tally' | 'interrupted' | 'wallSeconds' | 'workers'>;
  /** All failures, including those after the counted seeds. */
  readonly failures: readonly DetailedFailure[];
  readonly vacuity: Vacuity;
  readonly verdict: CampaignVerdict;
  readonly scenarios: number;
  readonly root: string;
  /** The file of learned seeds, under the name of its option. */
  readonly learn?: string;
  readonly steer?: string;
  /** `1..640`, or several ranges; null: no complete seed. */
  readonly seeds: string | null;
  /** Requested seeds that are missing. */
  readonly missing: string | null;
  /** The command that runs an inconclusive unit alone. */
  readonly lineOf: (undecided: Undecided) => string;
}
