/** `fuzz --learn`: a learner for each scenario, and the file that they keep up to date. */
import { existsSync, statSync } from 'node:fs';
import type { Subject } from '../../../../sim/src/index.ts';
import { UsageError, writeProblem } from '../../../support/src/index.ts';
import type { Guide } from '../campaign/campaign.ts';
import type { Coverage } from '../campaign/coverage.ts';
import type { CampaignWork } from '../campaign/task.ts';
import type { UnitResult } from '../campaign/unit.ts';
import { seedOf, splitUnit } from '../campaign/unit-numbers.ts';
import { loadScenario } from '../scenarios.ts';
import { Learner } from './learner.ts';
import { newSeedsOf } from './new-seeds.ts';
import { readSeedsFile, type SeedsByScenario, writeSeedsFile } from './seeds-file.ts';

/** Number of seeds kept for all scenarios together, and the minimum for each. */
const TOTAL_SEEDS = 200;
const MIN_PER_SCENARIO = 4;

export class Learning implements Guide {
  readonly #file: string;
  readonly #work: CampaignWork;
  readonly #known: SeedsByScenario;
  readonly #names: readonly string[];
  /** The learner of each scenario, by its name. */
  readonly #learners = new Map<string, Learner>();
  /** The seeds of units that have begun and not ended. */
  readonly #running = new Map<number, string>();
  /** Why the last write failed, or null if it succeeded. */
  problem: string | null = null;

  /** Reads the seeds file, if any. Throws UsageError if it is invalid or cannot be written. */
  constructor(file: string, work: CampaignWork, subject: Subject) {
    const found = existsSync(file) ? statSync(file) : null;
    if (file === '-' || found?.isFile() === false) {
      throw new UsageError(`--learn ${file} is not a regular file. Name one, such as seeds.json.`);
    }

    this.#file = file;
    this.#work = work;
    this.#known = found === null || found.size === 0 ? new Map() : readSeedsFile('--learn', file);
    const scenarios = work.scenarios.map((source) => loadScenario(source));
    this.#names = scenarios.map(({ name }) => name);

    const capacity = Math.max(MIN_PER_SCENARIO, Math.floor(TOTAL_SEEDS / work.scenarios.length));
    for (const scenario of scenarios) {
      const seeds = this.#known.get(scenario.name) ?? [];
      this.#learners.set(
        scenario.name,
        new Learner(seeds, capacity, newSeedsOf(scenario, subject)),
      );
    }

    this.#save();
    if (this.problem !== null) throw new UsageError(this.problem);
  }

  seedOf(unit: number): string {
    const { seed: number } = splitUnit(this.#work, unit);
    const seed =
      this.#running.get(unit) ?? this.#learnerOf(unit).next(number, seedOf(this.#work, unit));
    this.#running.set(unit, seed);
    return seed;
  }

  take({ unit, seed }: UnitResult, coverage: Coverage | undefined): void {
    this.#running.delete(unit);
    if (coverage !== undefined && this.#learnerOf(unit).take(seed, coverage)) this.#save();
  }

  /** Ranks the last runs too. Returns the number of seeds that are kept for these scenarios. */
  finish(): number {
    const learners = [...this.#learners.values()];
    for (const learner of learners) learner.rank();
    this.#save();
    return learners.reduce((sum, { seeds }) => sum + seeds.length, 0);
  }

  #learnerOf(unit: number): Learner {
    return this.#learners.get(this.#names[splitUnit(this.#work, unit).scenario]!)!;
  }

  #save(): void {
    const learned = [...this.#learners].map(([name, { seeds }]) => [name, seeds] as const);
    try {
      writeSeedsFile(this.#file, new Map([...this.#known, ...learned]));
      this.problem = null;
    } catch (error) {
      this.problem = `--learn ${this.#file} ${writeProblem(error)}.`;
    }
  }
}
