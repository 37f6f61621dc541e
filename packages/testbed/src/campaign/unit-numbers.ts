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

/**
 * Returns the default seed for the run with the number `unit`. With `--learn` or `--steer`, the run
 * may get a different seed.
 */
export const seedOf = (work: CampaignWork, unit: number): string =>
  seedText(work.root, splitUnit(work, unit).seed);

export const sourceOf = (work: CampaignWork, unit: number): ScenarioSource =>
  work.scenarios[splitUnit(work, unit).scenario]!;
