/**
 * A unit is one scenario run with one seed. This file maps a unit's number to its scenario and
 * seed.
 */
import { seedText } from './seeds.ts';
import type { CampaignWork, ScenarioSource } from './task.ts';

/** Splits a unit number into its seed number and its scenario index. */
export function splitUnit(work: CampaignWork, unit: number): { seed: number; scenario: number } {
  const count = work.scenarios.length;
  return { seed: Math.floor(unit / count), scenario: unit % count };
}

/** Returns the default seed of a unit. With `--learn` or `--steer`, another may be used. */
export const seedOf = (work: CampaignWork, unit: number): string =>
  seedText(work.root, splitUnit(work, unit).seed);

export const sourceOf = (work: CampaignWork, unit: number): ScenarioSource =>
  work.scenarios[splitUnit(work, unit).scenario]!;
