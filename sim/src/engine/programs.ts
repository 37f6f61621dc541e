/**
 * Whole programs as the system of a run. They need the host that runs the simulator, so another
 * package runs them, and returns the results.
 */
import type { Plan } from '../plan/plan.ts';
import type { PlayOptions, RunResult } from './result.ts';

export interface SimulatedPrograms {
  /** The machines that faults strike, in the order of the plan's members. */
  readonly machines: readonly string[];
  /** The rules that must hold, and the points that should be seen, by name. */
  readonly rules: readonly string[];
  readonly sometimes: readonly string[];
  play(plan: Plan, options: PlayOptions): RunResult;
}

export function isPrograms(own: object): own is SimulatedPrograms {
  return 'machines' in own;
}
