/** The TCP segments that simulated hosts exchange, and the numbering of connections. */
import type { Endpoint } from './ports.ts';

/** The TCP payload of one Ethernet packet. */
export const PACKET_BYTES = 1460;
/** The most bytes in one segment, and in one read of a program. */
export const SEGMENT_BYTES = 64 * 1024;

/**
 * A segment on the network. `connection` is the number of the receiving end. The two ends of a
 * connection have adjacent numbers, and that of the dialing side is even.
 */
export interface Segment {
  readonly type: 'Segment';
  readonly connection: number;
  readonly kind: 'open' | 'data' | 'end' | 'ack' | 'reset';
  /** The destination port; only in `open`. */
  readonly port: number;
  /**
   * The sequence number in its direction. `open`, `end` and each byte of data use one number.
   */
  readonly sequence: number;
  readonly bytes: Uint8Array | null;
  /** Everything before this sequence number of the other direction has arrived. */
  readonly expected: number;
  /** The number of bytes that may follow `expected`. */
  readonly window: number;
  /** Only in `open`. */
  readonly route?: Route | undefined;
  /**
   * Only in an `open` segment (SYN). Returns whether the sender has already completed its
   * handshake, which makes this segment a delayed duplicate. Real TCP rejects such a duplicate by
   * its initial sequence numbers, which are not simulated.
   */
  readonly isStale?: (() => boolean) | undefined;
  /** The sequence numbers that have arrived beyond `expected` (SACK). Only on a limited link. */
  readonly early?: readonly number[] | undefined;
  /** The program gets these bytes only together with those of the next segment. */
  readonly isPartial?: boolean | undefined;
}

/** Where a connection comes from, and the address that it was dialed to. */
export interface Route {
  readonly source: Endpoint;
  readonly destination: string;
}

export function otherEnd(id: number): number {
  return id % 2 === 0 ? id + 1 : id - 1;
}

export function resetOf(connection: number, expected: number): Segment {
  return {
    type: 'Segment',
    connection,
    kind: 'reset',
    port: 0,
    sequence: 0,
    bytes: null,
    expected,
    window: 0,
  };
}
