/** Steers campaigns, judges their results and keeps their corpus. */

export { isFullyRandom } from '#simulator';
export {
  DETAILED_FAILURES,
  type DetailedFailure,
  FailureSaver,
  listFailure,
} from '../campaign/failure-detail.ts';
export { searchWithoutCluster } from '../campaign/solo.ts';
export { checkVacuity, expectedFrom } from '../campaign/vacuity.ts';
export { type CampaignVerdict, campaignVerdict } from '../campaign/verdict.ts';
export {
  type CampaignLine,
  campaignLine,
  isTorn,
  parseLine,
  type SeedsLine,
} from '../corpus/line.ts';
export { type Merged, merge, missingFrom } from '../corpus/merge.ts';
export { CorpusRecorder } from '../corpus/recorder.ts';
export { campaignJson } from '../reporters/campaign-json.ts';
export { brokenText, campaignProgress } from '../reporters/campaign-progress.ts';
export type { CampaignReport } from '../reporters/campaign-report.ts';
export { campaignText } from '../reporters/campaign-text.ts';
export { annotation, annotations, stepSummary } from '../reporters/github.ts';
export { Learning } from '../steering/learning.ts';
export { Steering } from '../steering/steering.ts';
