/**
 * Whole programs as the system under test. They need the host's runtime, so packages/programs runs
 * them.
 */

import type { Plan } from '../plan/plan.ts';
import type { Need } from './needs.ts';
import type { PlayOptions, RunResult } from './result.ts';

interface RareScenarios {
  readonly insteadOf: string;
  readonly oneIn: number;
  /** As a config lists them. */
  readonly scenarios: readonly Readonly<Record<string, unknown>>[];
}

export interface SimulatedPrograms {
  /** The machines that faults can target, in the order of the plan's members. */
  readonly machines: readonly string[];
  /** Those of them that suffer from the network only, unless a scenario names them. */
  readonly spared?: readonly string[];
  /** What their config lacks of all that programs can offer to faults. */
  readonly lacks: readonly Need[];
  /** @internal Each of `scenarios` takes the place of `insteadOf` for about one seed in `oneIn`. */
  readonly rare?: RareScenarios | undefined;
  /** The rules that must hold, and the points that should be seen, by name. */
  readonly rules: readonly string[];
  readonly sometimes: readonly string[];
  play(plan: Plan, options: PlayOptions): RunResult;
}
