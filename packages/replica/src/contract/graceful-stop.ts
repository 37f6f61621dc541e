/** What the driver of a replica learns of a graceful stop (graceful-stop.ts). */

/**
 * The steps of a graceful stop, in their order. A step that has nothing to do is not announced.
 *
 * - `effects`: the leader finishes its running effects
 * - `move`: the snapshot that ends a move of the state into memory
 * - `handover`: another voter takes the lead
 * - `drain`: the driver refuses new requests, and calls `clientsDrained` when none is open
 * - `snapshot`: the last snapshot of a machine that a start would replay
 * - `archive`: the upload of the entries that the archive lacks
 * - `close`: the driver stops using the replica, and closes its sockets and files
 */
export type StopStep = 'effects' | 'move' | 'handover' | 'drain' | 'snapshot' | 'archive' | 'close';

export interface StopOrder {
  /** When the member must have stopped, on the local clock in ms. */
  readonly deadline: number;
  /** Called when a step begins, in the middle of an input. */
  onStep(step: StopStep): void;
}
