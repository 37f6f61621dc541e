/** Runs many seeds. */

export {
  type CampaignOptions,
  type CampaignProgress,
  type CampaignResult,
  defaultWorkers,
  runCampaign,
} from '../campaign/campaign.ts';
export {
  formatSeeds,
  HIGHEST_SEED,
  parseSeeds,
  type SeedRange,
  seedsIn,
  shardOf,
} from '../campaign/seeds.ts';
export type { CampaignWork, ScenarioSource } from '../campaign/task.ts';
export {
  isFinding,
  isFoundBySearch,
  type UnitResult,
  withoutRepeatsOfSearch,
} from '../campaign/unit.ts';
export { seedOf, splitUnit } from '../campaign/unit-numbers.ts';
