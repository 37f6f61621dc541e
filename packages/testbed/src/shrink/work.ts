/** Messages to and from the thread that shrinks. */
import type { Failure, Plan, ShrinkProgress } from '../../../../sim/src/index.ts';
import type { Bundle } from '../../../support/src/index.ts';
import type { Smallest } from './shrink-run.ts';

export interface ShrinkWork {
  /** The plan of a run that broke a rule. */
  readonly plan: Plan;
  readonly failure: Failure;
  /**
   * The finding to preserve while shrinking. It is set if the run has several findings, and would
   * report a different one by default.
   */
  readonly wanted?: Failure['identity'];
  /**
   * The result of shrinking. If it is set, the thread skips shrinking. It only tries other seeds,
   * to see how often the regression test would hit the failure.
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
