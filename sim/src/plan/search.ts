/**
 * Helpers for two special kinds of run. One searches for bugs by calling an application's handlers
 * without a cluster. The other runs several clusters of Raft cores in a row (`bare: true`).
 */
import type { Plan } from './plan.ts';

/**
 * One step, with its values in their JSON forms. docs/applications/fuzzing-machines.md describes
 * them.
 */
export type PlannedCall = {
  readonly seed?: number | undefined;
  readonly skew?: number | undefined;
} & (
  | {
      readonly f: string;
      readonly input?: unknown;
      readonly caller?: unknown;
      readonly client?: number | undefined;
    }
  | {
      readonly effect: string;
      readonly result?: unknown;
      readonly fails?: true | undefined;
      readonly retryAfter?: number | undefined;
      readonly final?: boolean | undefined;
      readonly abandons?: true | undefined;
    }
  | { readonly wait: number }
  | { readonly upgrade: true }
);

/** The seed `7+search` is the search that comes before the cluster of seed 7. */
export const SEARCH_SUFFIX = '+search';

export const isSearchSeed = (seed: string): boolean => seed.endsWith(SEARCH_SUFFIX);

/**
 * With `bare: true` (Raft cores only), one seed may run several clusters in a row. Each gets a seed
 * of its own: `7+cluster3` is the third cluster of seed 7.
 */
export const clusterSeed = (seed: string, number: number): string => `${seed}+cluster${number}`;

export const seriesSeed = (seed: string): string => seed.replace(/\+cluster\d+$/, '');

/** An operation costs about this much more in a cluster, so both halves of a seed take as long. */
const COST_IN_CLUSTER = 24;
/** This takes about a minute, which is well within the time limit of a run. */
const MAX_BUDGET = 400_000;

/** The operations that a search may spend. */
export const searchBudget = ({ workload, duration }: Plan): number =>
  Math.min(MAX_BUDGET, (COST_IN_CLUSTER * workload.rate * duration) / 1_000_000);

/** The plan that repeats the finding of a search without searching again. */
export const withCalls = (plan: Plan, { calls }: Pick<Plan, 'calls'>): Plan =>
  calls === undefined ? plan : { calls, ...plan };

/** How far searches have got. Their operations add up, and the rest are maxima. */
export interface SearchDepth {
  readonly operations: number;
  /** The distinct outcomes of operations and shapes of rows that one search has met. */
  readonly outcomes: number;
  /** The longest sequence of steps that have changed something. */
  readonly steps: number;
  /** The size of the largest table. */
  readonly rows: number;
}
