/**
 * `fuzz --steer`: the learned seeds of each scenario run first. The seed of a unit depends only on
 * the file and the unit's number.
 */
import { existsSync } from 'node:fs';
import { subjectOf } from '../../../../sim/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import type { Guide } from '../campaign/campaign.ts';
import type { CampaignWork } from '../campaign/task.ts';
import { seedOf, splitUnit } from '../campaign/unit-numbers.ts';
import { loadScenario } from '../scenarios.ts';
import { type NewSeed, newSeedsOf } from './new-seeds.ts';
import { readSeedsFile } from './seeds-file.ts';

const REMEDY = 'Learn seeds first, with --learn in place of --steer, and without --results.';

export class Steering implements Guide {
  /** The learned seeds, by scenario index. */
  readonly learned: readonly (readonly string[])[];
  readonly #work: CampaignWork;
  readonly #newSeeds: readonly NewSeed[];

  /** Reads the learned seeds, and throws UsageError if their file is missing or invalid. */
  constructor(file: string, work: CampaignWork, subject = subjectOf()) {
    if (file !== '-' && !existsSync(file)) {
      throw new UsageError(`--steer ${file} does not exist. ${REMEDY}`);
    }

    const known = readSeedsFile('--steer', file);
    const scenarios = work.scenarios.map((source) => loadScenario(source));
    this.learned = scenarios.map(({ name }) => known.get(name) ?? []);
    if (this.learned.every(({ length }) => length === 0)) {
      throw new UsageError(`--steer ${file} has no seeds for these scenarios. ${REMEDY}`);
    }

    this.#work = work;
    this.#newSeeds = scenarios.map((scenario) => newSeedsOf(scenario, subject));
  }

  seedOf(unit: number): string {
    const { seed: number, scenario } = splitUnit(this.#work, unit);
    const best = this.learned[scenario]!;
    return best[number - 1] ?? this.#newSeeds[scenario]!(best, number, seedOf(this.#work, unit));
  }
}
