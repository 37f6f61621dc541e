/** The state from which a running store continues, created by recovery or for a new directory. */

import type { ChunkIndex } from '../format/chunk.ts';
import type { Slot } from '../format/tail-marker.ts';
import type { Chain } from './chain.ts';

export interface Resumption {
  readonly chain: Chain;
  /** The current snapshot; all others are garbage. */
  readonly snapshots: Map<string, ChunkIndex>;
  /** Unnecessary keys, which are deleted along with later groups. */
  readonly garbage: readonly string[];
  /** Keys of the records that name a snapshot without bytes, needed or not. Default: none. */
  readonly withoutBytes?: readonly string[];
  /** The slot that does not hold the newest tail marker. */
  readonly nextSlot: Slot;
}
