/** Messages to and from the thread that shrinks. */
import type { Plan, RunResult, ShrinkProgress } from 'seedraft/sim';
import type { Bundle } from '../../support/bundle.ts';
import type { Origin } from './artifacts.ts';
import type { ShrunkRun } from './shrink-run.ts';

export interface ShrinkWork {
  /** The plan of a run that broke a rule. */
  readonly plan: Plan;
  readonly raw: RunResult;
  readonly origin: Origin;
  /** Maximum number of runs. */
  readonly runs: number;
  /** Shared memory: 1 means that the thread must stop and return its result. */
  readonly stop: Int32Array;
  /** The user's system, if the run is about one. */
  readonly config: Pick<Bundle, 'file' | 'module'> | null;
}

/** Progress, repeatedly, and the result at the end. */
export type ShrinkMessage = { readonly progress: ShrinkProgress } | { readonly shrunk: ShrunkRun };
