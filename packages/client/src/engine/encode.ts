/** Encodes a frame, if members accept its size. */
import { CodecError } from '../../../codec/src/index.ts';
import {
  type ClientFrame,
  encodeClient,
  HEADER_BYTES,
  whyTooManyItems,
} from '../../../wire/src/index.ts';
import type { Unsendable } from './port.ts';

/**
 * `maxRequestBytes` is the payload limit of a request. Members close the connection on larger ones.
 */
export function encodeWithin(frame: ClientFrame, maxRequestBytes: number): Uint8Array | Unsendable {
  let bytes: Uint8Array;
  try {
    bytes = encodeClient(frame);
  } catch (thrown) {
    if (!(thrown instanceof CodecError)) throw thrown;
    return { code: 'BAD_REQUEST', reason: `${thrown.code}: ${thrown.message}` };
  }
  if (frame.type !== 'request') return bytes;
  const size = bytes.length - HEADER_BYTES;
  const reason =
    size <= maxRequestBytes
      ? whyTooManyItems(bytes, HEADER_BYTES)
      : `The request has ${size} bytes, but the limit is ${maxRequestBytes}. Split the value over several keys, or keep it ` +
        'elsewhere and store where it is.';
  return reason === null ? bytes : { code: 'ENTRY_TOO_LARGE', reason };
}
