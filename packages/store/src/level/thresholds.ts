/**
 * Overrides of the sizes and periods at which a store does its rare work. With small ones, a test
 * meets in minutes what a member meets in months. Each default stands beside the code that uses it.
 */
import type { ValueLogPolicy } from '../rows/value-log.ts';
import type { Tuning } from './database.ts';
import type { CompactorLimits } from './row-compactor.ts';
import type { Verification } from './row-verifier.ts';

export interface StoreThresholds {
  /** LevelDB raises a write buffer to at least 64 KiB, and a file to at least 1 MiB. */
  readonly rowsDatabase?: Tuning;
  readonly logDatabase?: Tuning;
  readonly verification?: Partial<Verification>;
  readonly compactor?: Partial<CompactorLimits>;
  readonly valueLog?: Partial<ValueLogPolicy>;
  /** A file of the value log that is larger than this gets no further writes. */
  readonly valueLogFileBytes?: number;
}
