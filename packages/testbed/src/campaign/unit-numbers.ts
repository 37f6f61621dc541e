/**
 * A unit is one scenario run with one seed. This file maps a unit's number to its scenario and
 * seed.
 */
import { seedText } from './seeds.ts';
import type { CampaignWork, ScenarioSource } from './task.ts';

/**
 * Splits a unit number into its seed number and its scenario index. A scenario that is listed three
 * times has the seeds 1 to 3 while the others have seed 1, then 4 to 6, and so on.
 */
export function splitUnit(work: CampaignWork, unit: number): { seed: number; scenario: number } {
  const { scenarios } = work;
  const [round, scenario] = [Math.floor(unit / scenarios.length), unit % scenarios.length];
  const turns = scenarios.flatMap(({ file }, at) => (file === scenarios[scenario]!.file ? at : []));
  return { seed: (round - 1) * turns.length + turns.indexOf(scenario) + 1, scenario };
}

/**
 * Returns the default seed for the run with the number `unit`. With `--learn` or `--steer`, the run
 * may get a different seed.
 */
export const seedOf = (work: CampaignWork, unit: number): string =>
  seedText(work.root, splitUnit(work, unit).seed);

export const sourceOf = (work: CampaignWork, unit: number): ScenarioSource =>
  work.scenarios[splitUnit(work, unit).scenario]!;
