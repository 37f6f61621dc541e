/** The seeds of the search without a cluster. With tables and `before` it needs more of them. */
import type { UserSystem } from 'seedraft/sim';
import { type CheckedRun, type HandlerCount, migrationSeeds, soloSeeds } from '#simulator';

/** The others are played only while some migration has not run, or after a false alarm. */
const USUAL_MIGRATION_SEEDS = 24;
/**
 * Ids that hold the time differ in a cluster, and so do the rows that are drawn from them. A
 * migration that has failed alone is nearly always wrong, so it gets more tries.
 */
const MAX_FALSE_ALARMS = { solo: 3, migration: 12 };

export class SoloSeeds {
  /**
   * Failures alone that a cluster does not have, such as one that depends on the ids of sessions.
   */
  falseAlarms = 0;
  /** To be played alone, so that its runs are counted. */
  readonly user: UserSystem;
  readonly #migrations: HandlerCount[];
  #latest: CheckedRun | undefined;

  /** Adds the counts of each run's migrations to `migrations`. */
  constructor(user: UserSystem, migrations: HandlerCount[]) {
    const { forRun, hasTables } = user;
    this.user = hasTables
      ? { ...user, forRun: (setting) => (this.#latest = forRun!(setting)) }
      : user;
    this.#migrations = migrations;
  }

  /** Each seed must be played before the next is taken. */
  *from(first: string): Generator<string> {
    for (const seed of soloSeeds(first))
      if (this.falseAlarms < MAX_FALSE_ALARMS.solo) yield* this.#counted(seed);
    if (this.#latest?.before === undefined) return;
    for (const [played, seed] of migrationSeeds(first).entries()) {
      const isDone =
        played >= USUAL_MIGRATION_SEEDS && this.falseAlarms === 0 && this.#haveAllRun();
      if (isDone || this.falseAlarms === MAX_FALSE_ALARMS.migration) return;
      yield* this.#counted(seed);
    }
  }

  *#counted(seed: string): Generator<string> {
    yield seed;
    const { handlers = [] } = this.#latest?.observed?.() ?? {};
    this.#migrations.push(...handlers.filter(({ kind }) => kind === 'migration'));
  }

  #haveAllRun(): boolean {
    const all = this.#migrations;
    const ran = new Set(all.filter(({ accepted }) => accepted > 0).map(({ name }) => name));
    return all.every(({ name }) => ran.has(name));
  }
}
