import type { Index } from 'seedraft/core';

/** @internal What a data directory has recorded about itself. */
export interface DataDirectory {
  /** This stays the same across restarts, and differs for a copy. */
  readonly id: string;
  /** How often the data has been copied or moved to get here. */
  readonly copies: number;
  /**
   * The last index of the log when the record was written. A history that began later has begun in
   * this directory. An earlier one came with the last copy, or without one is from before 0.7.0.
   */
  readonly recordedAt: Index;
}
