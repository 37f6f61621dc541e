/** Runs many seeds. */

export {
  type CampaignOptions,
  type CampaignProgress,
  type CampaignResult,
  runCampaign,
} from '../campaign/campaign.ts';
export { formatSeeds, parseSeeds, type SeedRange } from '../campaign/seeds.ts';
export type { CampaignWork, ScenarioSource } from '../campaign/task.ts';
export type { UnitResult } from '../campaign/unit.ts';
