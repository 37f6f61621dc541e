/** Steers campaigns, judges their results and keeps their corpus. */

export { listFailure } from '../campaign/failure-detail.ts';
export { checkVacuity } from '../campaign/vacuity.ts';
export { type CampaignVerdict, campaignVerdict } from '../campaign/verdict.ts';
export { strictnessOf, unusedWaiverNotes } from '../campaign/waivers.ts';
export {
  type CampaignLine,
  campaignLine,
  isTorn,
  parseLine,
  type SeedsLine,
} from '../corpus/line.ts';
export { type Merged, merge, missingFrom } from '../corpus/merge.ts';
export { CorpusRecorder } from '../corpus/recorder.ts';
export type { CampaignReport } from '../reporters/campaign-report.ts';
export { annotation } from '../reporters/github.ts';
export { type Publication, type PublishFlags, publicationOf } from '../reporters/publication.ts';
export { Learning } from '../steering/learning.ts';
export { Steering } from '../steering/steering.ts';
