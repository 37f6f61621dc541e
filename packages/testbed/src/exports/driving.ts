/** What the main thread of `fuzz` needs. Nothing here may load the simulator. */

export { Driver } from '../campaign/driver.ts';
export {
  DETAILED_FAILURES,
  type DetailedFailure,
  FailureSaver,
} from '../campaign/failure-detail.ts';
export { RunSample } from '../campaign/sample.ts';
export {
  formatSeeds,
  HIGHEST_SEED,
  parseSeeds,
  type SeedRange,
  seedsIn,
  shardOf,
} from '../campaign/seeds.ts';
export { CampaignTally } from '../campaign/tally.ts';
export { loadErrands, Threads } from '../campaign/threads.ts';
export { isFinding, isFoundBySearch, withoutRepeatsOfSearch } from '../campaign/unit.ts';
export { seedOf, sourceOf } from '../campaign/unit-numbers.ts';
export { Unreached } from '../campaign/unreached.ts';
export { FULL_SEEDS, FULL_SEEDS_WITH_SEARCH, fullSeedsOf } from '../campaign/waivers.ts';
export type { FuzzRequest } from '../errands/conclude.ts';
export { brokenText, campaignProgress, runCommand } from '../reporters/campaign-progress.ts';
export { assertWritable } from '../run-folder/writable.ts';
