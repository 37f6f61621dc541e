import type { ClientFrame } from '../../../wire/src/index.ts';

/** A frame that no connection can carry. */
export interface Unsendable {
  readonly code: 'BAD_REQUEST' | 'ENTRY_TOO_LARGE';
  readonly reason: string;
}

/**
 * The interface that the engine needs: connections that transmit frames. A port must not call the
 * engine before its own method has returned; events of a connection are reported by the engine's
 * methods `opened`, `received` and `closed`.
 */
export interface Port {
  /** Begins a connection. Its number is never used again. */
  dial(connection: number, address: string): void;
  /**
   * Delivers frames in order, or not at all. Returns the encoded size in bytes, or 0 if frames are
   * not encoded. An urgent frame may overtake earlier ones.
   */
  send(connection: number, frame: ClientFrame, isUrgent?: boolean): number | Unsendable;
  /** The sent bytes that the member has not acknowledged yet, if it supports receipts. */
  unconfirmed?(connection: number): number;
  /**
   * Closes the connection; later events of it are ignored. With `discards`, bytes that have not
   * left yet are dropped, so that they do not compete with those of the next connection.
   */
  hangUp(connection: number, discards?: boolean): void;
}
