/**
 * Errors in received bytes, as values. The owner of the connection must close it, since the start
 * of the next frame is unknown after a bad one.
 */

/**
 * BAD_MAGIC: another protocol. BAD_VERSION: a newer peer. BAD_HEADER: a reserved byte is set.
 * TOO_LARGE: above the limit, detected before memory is allocated. BAD_CHECKSUM: damaged in
 * transit. TRUNCATED, TRAILING: not exactly one frame. WRONG_KIND: an intact frame of an unexpected
 * kind. BAD_PAYLOAD: intact bytes that are not CBOR of our data model. BAD_MESSAGE: a field out of
 * its range.
 */
export type FrameErrorCode =
  | 'BAD_MAGIC'
  | 'BAD_VERSION'
  | 'BAD_HEADER'
  | 'TOO_LARGE'
  | 'BAD_CHECKSUM'
  | 'TRUNCATED'
  | 'TRAILING'
  | 'WRONG_KIND'
  | 'BAD_PAYLOAD'
  | 'BAD_MESSAGE';

export interface FrameError {
  readonly ok: false;
  readonly code: FrameErrorCode;
  /** For people. */
  readonly reason: string;
  /** With BAD_MAGIC: the protocol that the bytes seem to belong to, if recognised. */
  readonly protocol?: string;
}

export function frameError(code: FrameErrorCode, reason: string): FrameError {
  return { ok: false, code, reason };
}
