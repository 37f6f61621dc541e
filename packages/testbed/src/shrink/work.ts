/** Messages to and from the thread that shrinks. */
import type { Failure, Plan, ShrinkProgress } from 'seedraft/sim';
import type { Bundle } from '#support/bundle';
import type { Smallest } from './shrink-run.ts';

export interface ShrinkWork {
  /** The plan of a run that broke a rule. */
  readonly plan: Plan;
  readonly failure: Failure;
  /**
   * The finding to preserve while shrinking. Set if the run would otherwise report another first.
   */
  readonly wanted?: Failure['identity'];
  /**
   * The result of shrinking. If it is set, the thread only samples seeds for the regression test.
   */
  readonly shrunk?: Pick<Smallest, 'plan' | 'timed'>;
  /** Maximum number of runs. */
  readonly runs: number;
  /** The user's system, if the run is about one. */
  readonly config: Pick<Bundle, 'file' | 'module'> | null;
}

export interface ShrinkMessage {
  readonly progress?: ShrinkProgress;
  /** The fields of the result that have changed. */
  readonly smallest: Partial<Smallest>;
  readonly beginsSampling?: boolean;
  readonly isLast?: boolean;
}
