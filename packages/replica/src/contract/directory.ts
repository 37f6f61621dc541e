import type { Index } from '../../../core/src/index.ts';

/** @internal What a data directory has recorded about itself. */
export interface DataDirectory {
  /** The directory's id, which survives restarts but differs in a copy. */
  readonly id: string;
  /** How often the data has been copied or moved to get here. */
  readonly copies: number;
  /**
   * The last log index when this record was written. A history that began after it began in this
   * directory. An older history was copied here or, if `copies` is 0, predates 0.7.0.
   */
  readonly recordedAt: Index;
}
