/**
 * Simulates the members' wall clocks, for clusters that run an application on tables or archive
 * their log. Each clock has a small offset, and in some runs one clock is a year ahead. The fault
 * `wall-clock-step` moves a wall clock. Faults that act on monotonic clocks do not affect it.
 */
import { isVoterIn, type MemberId } from '../../../packages/core/src/index.ts';
import type { Micros } from '../time/clock.ts';
import type { Randomness } from '../time/random.ts';
import type { MemberView } from './observer.ts';
import type { Plan } from './plan.ts';
import { largestDrift } from './settings.ts';

/** A run begins at noon of 1 January 2030, UTC. Drawn dates lie on both sides of that. */
export const FIRST_DATE = 1_893_499_200_000;

const MAX_ERROR = 400;
const YEAR = 365 * 86_400_000;
/** How far the manual allows a date to be ahead of the clocks of a majority, in ms. */
const PROMISED = 2_000;

interface Setting {
  readonly now: Micros;
  readonly plan: Plan;
  readonly randomness: Randomness;
}

export class WallClocks {
  readonly #world: Setting;
  readonly #members: readonly MemberView[];
  #skipped = 0;
  /** The offset in ms that faults have added to each clock: its current and its highest value. */
  readonly #steps = new Map<MemberId, { readonly now: number; readonly most: number }>();
  /**
   * The largest offset in ms that a majority of clocks has ever reached. It never decreases,
   * because the cluster's `time` never goes back.
   */
  #reached = 0;
  /** The minimum offset of every clock after healing, in ms. */
  #leastStep = -Infinity;

  constructor(world: Setting, members: readonly MemberView[]) {
    this.#members = members;
    this.#world = world;
  }

  /** Half of the runs with an archive have right clocks, by which its dates can be judged. */
  get areExact(): boolean {
    const { randomness, plan } = this.#world;
    return (
      plan.archive !== undefined &&
      !this.areStepped &&
      randomness.own('exact clocks', 0, 0).chance(500_000)
    );
  }

  get areStepped(): boolean {
    return this.#world.plan.faults.some(({ fault }) => fault === 'wall-clock-step');
  }

  step(id: MemberId, by: Micros): void {
    const { now: before = 0, most = 0 } = this.#steps.get(id) ?? {};
    const now = before + Math.round(by / 1000);
    this.#steps.set(id, { now, most: Math.max(most, now) });
  }

  /**
   * Advances the clocks that are behind. Otherwise the cluster's `time` and its timers would stall
   * until those clocks caught up.
   */
  heal(): void {
    this.#leastStep = this.#majorityStep();
  }

  /** A jump of a monotonic clock stands for time that has passed, so all dates follow it. */
  skip(forward: Micros): void {
    this.#skipped += forward;
  }

  /** A member that is the only voter trusts its clock, so that one is never a year ahead. */
  of(id: MemberId, isOnlyVoter: () => boolean): () => number {
    if (this.areExact) return () => this.date();
    const error = this.#world.randomness.own('wall clock', id, 0).between(-MAX_ERROR, MAX_ERROR);
    const isAhead = this.#isYearAhead(id);
    const step = (): number => Math.max(this.#leastStep, this.#steps.get(id)?.now ?? 0);
    return () => this.date() + error + step() + (isAhead && !isOnlyVoter() ? YEAR : 0);
  }

  #isYearAhead(id: MemberId): boolean {
    const { randomness, plan } = this.#world;
    return randomness.own('wall clock', 0, 0).between(1, 3 * plan.members.length) === id;
  }

  /**
   * The largest clock offset that a leader may have seen on a majority of the voters. The leader
   * may have sampled each clock at its highest offset. A leader that is being removed from the
   * configuration still counts its own clock.
   */
  #majorityStep(): number {
    if (this.#steps.size === 0) return 0;
    for (const { id: self, raft } of this.#members) {
      if (raft?.role !== 'leader') continue;
      const { configuration } = raft;
      const voters = configuration.members.filter(({ id }) => isVoterIn(configuration, id));
      const ids = [...new Set([self, ...voters.map(({ id }) => id)])];
      const steps = ids
        .map(
          (id) =>
            (ids.length > 1 && this.#isYearAhead(id) ? YEAR : 0) + (this.#steps.get(id)?.most ?? 0),
        )
        .sort((one, other) => other - one);
      this.#reached = Math.max(this.#reached, steps[steps.length >> 1]!);
    }
    return this.#reached;
  }

  /** The latest date that a leader may give a command. It follows other clocks by its own. */
  latest(): number {
    const { now, plan } = this.#world;
    const faults = plan.faults.filter(({ fault }) => fault === 'clock-drift');
    const drift = largestDrift({ members: plan.members, faults }) / 1e6 + plan.raft.clockDriftBound;
    return (
      this.date() +
      this.#majorityStep() +
      MAX_ERROR +
      PROMISED +
      Math.ceil((drift * now) / 1000) +
      1
    );
  }

  /** The true date. */
  date(): number {
    return FIRST_DATE + Math.floor((this.#world.now + this.#skipped) / 1000);
  }
}
