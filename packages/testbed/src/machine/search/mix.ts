/**
 * A mix holds the probabilities for one stretch of steps. Many bugs need some operations to run
 * often and others never, so each mix nearly disables a random subset (swarm testing).
 */

import type { WorkloadPlan } from '../../../../../sim/src/index.ts';
import { publicNames, type Spec } from '../../../../machine/src/index.ts';
import type { Progress } from '../progress.ts';
import type { Runner } from '../runner/runner.ts';
import type { WaitStep } from '../runner/steps.ts';
import type { Guide, Situation } from './guide.ts';
import type { Known, Source } from './known.ts';
import { drawDuration } from './mutations.ts';
import type { Random } from './random.ts';

export interface Mix {
  readonly operations: readonly string[];
  readonly weights: readonly number[];
  /**
   * The probabilities of completing an effect, of waiting, and of starting a burst after a call.
   */
  readonly results: number;
  readonly waits: number;
  readonly bursts: number;
  /**
   * The ms to wait after each write. With 0, commands share a time, as they do within one entry.
   */
  readonly pace: number;
  readonly noise: number;
  readonly plainness: number;
  /** A balanced mix gives every table a few rows, and prefers commands that seldom succeed. */
  readonly isBalanced: boolean;
  /** The commands that write these tables get a higher weight. */
  readonly tables: readonly Source[];
}

/** The weight of an operation is multiplied by this while the rows that it needs are missing. */
export const UNLIKELY = 0.05;
const WEIGHT_OF_CHOSEN_TABLE = 6;

const weightIn = (given: WorkloadPlan['operations'], f: string): number =>
  given === undefined ? 1 : Object.hasOwn(given, f) ? given[f]! : 0;

/**
 * Draws weights for the operations, and multiplies them by the scenario's weights `given`. As in a
 * cluster, queries that the `current` version has removed are left out.
 */
export function drawMix(
  random: Random,
  { spec, known }: Situation,
  current: Spec,
  given: WorkloadPlan['operations'],
): Mix {
  const [commands, queries] = [
    publicNames(spec.commands).filter((f) => weightIn(given, f) > 0),
    [...spec.queries.keys()].filter((f) => current.queries.has(f) && weightIn(given, f) > 0),
  ];
  const isBalanced = random.chance(0.6);
  const weights = commands.map(() =>
    random.pick(isBalanced ? [0.1, 1, 1, 1, 2] : [0.01, 0.01, 1, 1, 4]),
  );
  const total = weights.reduce((sum, one) => sum + one, 0.01);
  const ofQuery = (total * random.pick([0.02, 0.05, 0.3])) / queries.length;
  const rows = known.recent.filter(({ source }) => source.kind === 'table');
  const operations = [...commands, ...queries];
  return {
    operations,
    weights: operations.map((f, at) => (weights[at] ?? ofQuery) * weightIn(given, f)),
    results: random.pick([0.05, 0.3, 0.7]),
    waits: random.pick(spec.timers.size > 0 ? [0, 0.02, 0.1, 0.3] : [0, 0.02, 0.1]),
    bursts: random.pick([0, 0, 0.2]),
    pace: random.pick([0, 0, 1, 1000]),
    noise: random.pick([0.3, 1, 1, 2.5]),
    plainness: random.pick([0, 0.3, 0.7]),
    isBalanced,
    tables: Array.from({ length: random.below(3) }).flatMap(
      () => random.recent(rows)?.source ?? [],
    ),
  };
}

export function drawOperation(
  random: Random,
  mix: Mix,
  known: Known,
  guide: Guide,
  progress: Progress,
): string | undefined {
  const weights = mix.operations.map((f, at) => {
    const profile = guide.profile(f);
    const isChosen = mix.tables.some((table) => profile.writes.has(table));
    const weight =
      mix.weights[at]! *
      (isChosen ? WEIGHT_OF_CHOSEN_TABLE : 1) *
      (profile.isEnabled(known) ? 1 : UNLIKELY);
    if (!mix.isBalanced) return weight;
    // Rejections count a little, so that a command which never succeeds does not take all steps.
    const { accepted = 0, rejected = 0 } = progress.countOf(f) ?? {};
    return (weight * profile.weightForBalance(known)) / Math.sqrt(20 + accepted + rejected / 3);
  });
  return mix.operations[random.weighted(weights)];
}

/** Arithmetic on months goes wrong on the days that not every month has. */
export function untilEndOfMonth(random: Random, time: number): WaitStep {
  const date = new Date(time);
  date.setUTCMonth(date.getUTCMonth() + random.pick([1, 1, 1, 2, 12]), 0);
  return { wait: date.getTime() - time };
}

/** Picks a wait, which usually ends at the next timer's deadline or at a date found in a row. */
export function drawWait(random: Random, { dueAt, time }: Runner, { recent }: Known): WaitStep {
  if (dueAt < Infinity && random.chance(0.75))
    return { wait: random.chance(0.85) ? 0 : drawDuration(random), afterTimer: true };
  if (random.chance(0.1)) return untilEndOfMonth(random, time);
  const dates = recent
    .flatMap(({ values }) => values.filter((value) => typeof value !== 'string').map(Number))
    .filter((date) => date > time + 1);
  const date = random.chance(0.6) ? random.recent(dates) : undefined;
  if (date !== undefined) return { wait: Math.ceil(date - time) + random.integer(-1, 1) };
  return { wait: random.chance(0.7) ? drawDuration(random) : random.magnitude(30) };
}
