import type { Index } from 'seedraft/core';

/** @internal What a data directory has recorded about itself. */
export interface DataDirectory {
  /** This stays the same across restarts, and differs for a copy. */
  readonly id: string;
  /** How often the data has been copied or moved to get here. */
  readonly copies: number;
  /**
   * The last index of the log at the first start after the last copy, or 0 for an original. It is
   * null if the directory had no record at this start.
   */
  readonly copiedAt: Index | null;
}
