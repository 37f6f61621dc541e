/**
 * Measures how often a shrunk scenario fails under other seeds. An edit of the code changes what a
 * seed does, so the regression test needs enough seeds to hit the bug again.
 */
import {
  derived,
  type Failure,
  type FindingIdentity,
  identityText,
  isFailure,
  type Plan,
  type RunOptions,
  readScenario,
  run,
  type ScenarioInput,
  type Subject,
  scenarioToPlan,
  startOf,
  subjectOf,
  subjectOfPlan,
} from '../../../../sim/src/index.ts';
import { membersOf, scenarioOf } from './scenario.ts';

/** A scenario, and how many of its seeds from 1 to `tried` reproduced the failure. */
export interface SeedSample {
  readonly scenario: ScenarioInput;
  readonly tried: number;
  readonly failed: number;
  /** The other bugs that some of these seeds hit instead. */
  readonly others: readonly FindingIdentity[];
  /** Whether the scenario fails under the seed of the shrunk run. */
  readonly failsAsShrunk: boolean;
  /**
   * The run before shrinking. The test uses this run's scenario in place of the shrunk one if its
   * seeds hit the bug in far fewer events.
   */
  readonly original: { readonly scenario: ScenarioInput; readonly seed: string };
  readonly isOriginal: boolean;
}

/** With this many failing seeds, an unrelated edit hides the bug only about once in 1,000 times. */
export const WANTED_FAILURES = 10;
const MAX_RUNS = 600;
const MAX_SEEDS = 1_000;
/** The maximum duration of a scenario: one hour, in µs. */
const LONGEST_RUN = 3_600_000_000;
/** Starting a run costs about this many events. */
const COST_OF_START = 200;
/**
 * The cost of each run of the unshrunk scenario is multiplied by this, so that `sampleSeeds`
 * prefers the shrunk one. The unshrunk scenario is harder to read, and may hit other bugs.
 */
const COST_OF_ORIGINAL = 4;

/** How many seeds the test must run for about `WANTED_FAILURES` of them to hit the bug. */
export const seedsFor = ({ tried, failed }: SeedSample): number =>
  failed === 0 ? tried : Math.min(MAX_SEEDS, Math.ceil((tried * WANTED_FAILURES) / failed));

/** Extends a shrunk plan, which ends right at its failure. Another seed may fail later. */
const longer = (plan: Plan, factor: number): Plan =>
  derived({ ...plan, duration: Math.min(LONGEST_RUN, factor * (plan.duration + 250_000)) });

/**
 * Runs seeds of three candidates: the shrunk plan in two lengths, and the original. Each run goes
 * to the candidate that has cost least so far, or to the shortest while all its seeds fail, since
 * no other can do better. Yields the candidate with the most failures after each run, and ends when
 * it has enough.
 */
export function* sampleSeeds(
  { shrunk, original }: { readonly shrunk: Plan; readonly original: Plan },
  failure: Failure,
  own: RunOptions['own'],
): Generator<SeedSample> {
  const isWritten = shrunk.workload.calls !== undefined;
  const whole = { scenario: scenarioOf(startOf(original), own), seed: original.seed };
  const plans = [longer(shrunk, 2), longer(shrunk, 8), ...(isWritten ? [] : [original])];
  const candidates = plans.map((plan) => {
    const isOriginal = plan === original;
    const scenario = isOriginal ? whole.scenario : scenarioOf(plan, own);
    return candidateOf(scenario, subjectOfPlan(plan, own), own, isOriginal);
  });
  yield* sampleAll(candidates, { original: whole, seed: shrunk.seed }, failure);
}

/**
 * Like `sampleSeeds`, for a bug that was found with `search: 'steps'`. Such a run has no timed
 * faults that other seeds could replay, so each seed runs the search itself again.
 */
export function sampleSearches(
  { scenario: name, seed }: Plan,
  failure: Failure,
  own: RunOptions['own'],
): Generator<SeedSample> {
  const scenario = { name, swarm: 'all', search: 'steps' } as const;
  const candidate = candidateOf(scenario, subjectOf(own), own, true);
  return sampleAll([candidate], { original: { scenario, seed }, seed }, failure);
}

function candidateOf(
  scenario: ScenarioInput,
  subject: Subject,
  own: RunOptions['own'],
  isOriginal: boolean,
) {
  const read = readScenario(scenario, membersOf(own));
  if (!read.ok) throw new Error(`the generated scenario is invalid: ${read.problems[0]?.message}`);
  const play = (seed: string): ReturnType<typeof run> =>
    run(scenarioToPlan(read.scenario, seed, subject), { own });
  const sample = { scenario, tried: 0, failed: 0, failsAsShrunk: false, isOriginal };
  return { play, sample, cost: 0 };
}

/** `seed` is that of the shrunk run. */
function* sampleAll(
  candidates: readonly ReturnType<typeof candidateOf>[],
  { original, seed }: Pick<SeedSample, 'original'> & { readonly seed: string },
  failure: Failure,
): Generator<SeedSample> {
  const others = new Map<string, FindingIdentity>();
  for (let runs = 0; runs < MAX_RUNS; runs += 1) {
    const shortest = candidates[0]!;
    const next =
      shortest.sample.failed === shortest.sample.tried
        ? shortest
        : candidates.reduce((least, one) => (one.cost < least.cost ? one : least));
    const { sample } = next;
    if (sample.tried === 0) sample.failsAsShrunk = isFailure(failure, next.play(seed));
    sample.tried += 1;
    const result = next.play(String(sample.tried));
    if (isFailure(failure, result)) sample.failed += 1;
    else if (result.identity) others.set(identityText(result.identity), result.identity);
    // Do not list the same finding at another source line as another bug: the test ignores lines.
    others.delete(identityText(failure.identity!));
    next.cost += (COST_OF_START + result.events) * (sample.isOriginal ? COST_OF_ORIGINAL : 1);

    const best = candidates.reduce((most, one) =>
      one.sample.failed > most.sample.failed ? one : most,
    );
    yield { ...best.sample, original, others: [...others.values()] };
    if (sample.failed === WANTED_FAILURES) return;
  }
}
